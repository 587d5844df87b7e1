// A text as a QR code that phones can read from the screen: black on white, also on a dark page.
import { useMemo } from "preact/hooks";
import { encode } from "uqr";

const border = 4; // Modules; readers find the code by it.
const bytesMax = 858; // What version 20 holds. Phones do not read finer codes from a screen.

export function QrCode({ text, label }: { text: string; label: string }) {
  const code = useMemo(() => (new Blob([text]).size > bytesMax ? undefined : encode(text, { border })), [text]);
  if (!code) return null; // The page has it as text, too.
  const { data, size } = code;
  const dark = data.flatMap((row, y) => row.flatMap((one, x) => (one ? `M${x} ${y}h1v1h-1z` : [])));
  return (
    <svg class="qr" role="img" aria-label={label} viewBox={`0 0 ${size} ${size}`} shape-rendering="crispEdges">
      <rect width={size} height={size} fill="white" />
      <path d={dark.join("")} fill="black" />
    </svg>
  );
}
