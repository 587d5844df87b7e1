// Reads a GML literal. OpenLayers has a reader for each version of GML, and literals name their
// version loosely, so each is first rewritten to the one form that the reader of GML 3.1 takes.
import GML3 from "ol/format/GML3.js";
import type Geometry from "ol/geom/Geometry.js";
import GeometryCollection from "ol/geom/GeometryCollection.js";
import { fromExtent } from "ol/geom/Polygon.js";

const namespace = "http://www.opengis.net/gml";
const renamed = new Map([["outerBoundaryIs", "exterior"], ["innerBoundaryIs", "interior"]]);
const reader = new GML3();

// The copy has no srsName, because the caller turns the axes. Of several points it makes one list.
function rewritten(from: Element, dimension: string): Element {
  const make = (name: string): Element => from.ownerDocument.createElementNS(namespace, name);
  const copy = make(renamed.get(from.localName) ?? from.localName);
  dimension = from.getAttribute("srsDimension") ?? dimension;
  // The reader would never end with a dimension of 0.
  if (dimension !== "2" && dimension !== "3") throw new Error("srsDimension is neither 2 nor 3");
  copy.setAttribute("srsDimension", dimension);
  const children = [...from.children];
  const points = children.filter((child) => child.localName === "pos");
  if (points.length > 1) {
    const list = copy.appendChild(make("posList"));
    list.setAttribute("srsDimension", "2");
    list.textContent = points.map((point) => point.textContent.trim().split(/\s+/, 2).join(" ")).join(" ");
  } else if (children.length === 0) {
    copy.textContent = from.textContent;
  } else {
    for (const child of children) copy.append(rewritten(child, dimension));
  }
  return copy;
}

function geometryOf(element: Element): Geometry {
  if (element.localName === "MultiGeometry") {
    const members = [...element.children].filter((child) => child.localName.startsWith("geometryMember"));
    return new GeometryCollection(members.flatMap((member) => [...member.children]).map(geometryOf));
  }
  const holder = element.ownerDocument.createElement("holder");
  holder.append(element);
  const read = reader.readGeometryOrExtent(holder, [{}]);
  if (!read) throw new Error("this is no geometry of the simple features");
  return Array.isArray(read) ? fromExtent(read) : read;
}

// Throws if the text is malformed. The holder declares the usual prefix, and rules out a DOCTYPE.
export function readGml(text: string): { geometry: Geometry; system: string } {
  const xml = `<holder xmlns:gml="${namespace}">${text.replace(/^<\?xml[^>]*>/, "")}</holder>`;
  const parsed = new DOMParser().parseFromString(xml, "application/xml");
  const root = parsed.documentElement.firstElementChild;
  if (!root || parsed.querySelector("parsererror")) throw new Error("this is not XML");
  return { geometry: geometryOf(rewritten(root, "2")), system: root.getAttribute("srsName") ?? "" };
}
