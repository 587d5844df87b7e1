// Where this browser keeps query texts. Each user has places of their own, which all windows of the browser share.
//
//   const place = keptAt("history", reread);
//   localStorage.setItem(place.value, text);
import { computed, type ReadonlySignal } from "@preact/signals";
import { who } from "../../api/session";

// Calls `changed` at once, and again when the place may hold something that this window has not written.
export function keptAt(what: string, changed: (place: string) => void): ReadonlySignal<string> {
  const place = computed(() => `quadraft.query.${what}${who.value?.name ? `.${who.value.name}` : ""}`);
  place.subscribe(changed);
  addEventListener("storage", ({ key }) => key === place.value && changed(key));
  // A page gets no events while it waits behind the Back button.
  addEventListener("pageshow", ({ persisted }) => persisted && changed(place.value));
  return place;
}
