// Parts of sentences that several parts of the page need.
const nodesNamedMax = 12;

export function nodes(numbers: number[]): string {
  const last = numbers.at(-1);
  if (numbers.length < 2) return `node ${last}`;
  if (numbers.length > nodesNamedMax) return `nodes ${numbers.slice(0, nodesNamedMax - 1).join(", ")} and ${numbers.length - nodesNamedMax + 1} others`;
  return `nodes ${numbers.slice(0, -1).join(", ")} and ${last}`;
}

// Returns "eu / west-1", or as much of that as the node has named.
export function placeOf({ region, zone }: { region?: string; zone: string }): string {
  return [region, zone].filter(Boolean).join(" / ");
}

export function capital(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

// How long something has been so. Coarse, as it is read anew every second and should not flicker.
export function age(seconds: number): string {
  if (seconds < 60) return `${Math.floor(seconds)} s`;
  if (seconds < 3600) return `${Math.floor(seconds / 60)} min`;
  const hours = Math.floor(seconds / 3600);
  return hours < 48 ? `${hours} h` : `${Math.floor(hours / 24)} days`;
}

export function day(seconds: number): string {
  return new Date(seconds * 1000).toLocaleDateString("en-GB", { day: "numeric", month: "short", year: "numeric" });
}

export function clock(seconds: number): string {
  return new Date(seconds * 1000).toLocaleTimeString("en-GB");
}

// Formats a date and time that the node has written as in RFC 3339, in the browser's time zone.
export function moment(text: string): string {
  return new Date(text).toLocaleString("en-GB");
}

// The same page at another node. Addresses come from the cluster, so only such that a browser may follow count.
export function consoleAt(http: string | undefined, place: string): string | undefined {
  if (!http || !URL.canParse(http)) return undefined;
  const url = new URL(http);
  const everywhere = url.hostname === "0.0.0.0" || url.hostname === "[::]"; // What it listens at, and no place to go to.
  if (everywhere || (url.protocol !== "http:" && url.protocol !== "https:")) return undefined;
  return `${url.origin}/console/${place}`;
}
