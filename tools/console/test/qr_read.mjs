// Reads a QR code as a phone does, from the pixels on the screen.
//
//   assert.equal(await readQr(page.getByRole("img")), "otpauth://...");
import assert from "node:assert/strict";
import jsQR from "jsqr";

export async function readQr(picture) {
  const { pixels, width, height } = await picture.page().evaluate(async (png) => {
    const image = await createImageBitmap(new Blob([png]));
    const { width, height } = image;
    const canvas = new OffscreenCanvas(width, height).getContext("2d");
    canvas.drawImage(image, 0, 0);
    return { pixels: canvas.getImageData(0, 0, width, height).data, width, height };
  }, new Uint8Array(await picture.screenshot({ caret: "initial" })));
  const code = jsQR(pixels, width, height);
  assert.ok(code, "no QR code can be read in the picture");
  return code.data;
}
