// Keeps text from the data from changing how the page reads. Control characters, and those that
// reverse the direction of text, are written as \u202E. Copying a cell still gives the exact value.
//
//   visible("a\u202Eb")                 // The eight characters a\u202Eb.
//   <Blanks text={"\t=1 "} oneLine />   // →=1·
import { options, type ComponentChildren } from "preact";

// The marks U+200E, U+200F and U+061C are left alone: right-to-left text needs them, and they reach
// no further than the element around them, which parts.css isolates.
const controls = /[\0-\x08\x0B\x0C\x0E-\x1F\x7F-\x9F\u2028-\u202E\u2066-\u2069]/g;

export function visible(text: string): string {
  return text.replace(controls, (one) => `\\u${one.charCodeAt(0).toString(16).toUpperCase().padStart(4, "0")}`);
}

function visibleChildren(children: unknown): unknown {
  if (typeof children === "string") return visible(children);
  return Array.isArray(children) ? children.map(visibleChildren) : children;
}

// Sends all text and all tooltips that Preact renders through visible(), so that no page can forget
// it. Text that is drawn elsewhere, as on a canvas, has to call visible() itself.
export function showControlsEverywhere(): void {
  const next = options.vnode;
  options.vnode = (vnode) => {
    const props = vnode.props as { children?: unknown; title?: unknown };
    if (props.children !== undefined) props.children = visibleChildren(props.children);
    if (typeof props.title === "string") props.title = visible(props.title);
    next?.(vnode);
  };
}

const marks: Record<string, string> = { " ": "·", "\t": "→", "\n": "↵", "\r": "␍" };

// Shows a literal's text with marks for the white space at its ends. `oneLine` marks the white space
// inside it too, except single spaces. The marks are drawn by CSS, so they are not selected or copied.
export function Blanks({ text, oneLine = false }: { text: string; oneLine?: boolean }) {
  if (!text) return <span class="blanks" data-marks='""' />;
  const parts: ComponentChildren[] = [];
  let done = 0;
  for (const { 0: run, index } of text.matchAll(/[\s\u200B]+/g)) {
    const atEnd = index === 0 || index + run.length === text.length;
    if (!atEnd && (!oneLine || run === " ")) continue;
    parts.push(text.slice(done, index), <span class="blanks" data-marks={[...run].map((one) => marks[one] ?? "␣").join("")}>{run}</span>);
    done = index + run.length;
  }
  return <>{parts}{text.slice(done)}</>;
}
