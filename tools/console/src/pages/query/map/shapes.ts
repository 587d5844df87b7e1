// Turns the literals of an answer into the geometries that one map can show, and counts the rest.
import GeoJSON from "ol/format/GeoJSON.js";
import WKT from "ol/format/WKT.js";
import type Geometry from "ol/geom/Geometry.js";
import GeometryCollection from "ol/geom/GeometryCollection.js";
import type SimpleGeometry from "ol/geom/SimpleGeometry.js";
import { readGml } from "./gml";
import type { Found, Syntax } from "./literals";

export interface Shape {
  row: number;
  geometry: Geometry;
}

export interface Shapes {
  drawn: Shape[];
  system: string; // This is the reference system of all that are drawn, or "" for longitude and latitude.
  left: { empty: number; unreadable: number; otherSystem: number; tooLarge: number };
}

const verticesMax = 500_000;
const wkt = new WKT();
const geoJson = new GeoJSON();

function readWkt(text: string): Geometry {
  try {
    return wkt.readGeometry(text);
  } catch {
    // Some programs write a third coordinate without announcing it.
    return wkt.readGeometry(text.replace(/([a-z])\s*\(/gi, "$1 Z("));
  }
}

function readGeoJson(text: string): Geometry {
  const geometry = geoJson.readGeometry(text);
  if (!geometry) throw new Error("this is no geometry");
  return geometry;
}

function parse(syntax: Syntax, text: string): { geometry: Geometry; system: string } {
  if (syntax === "gml") return readGml(text);
  if (syntax === "geoJSON") return { geometry: readGeoJson(text), system: "" };
  const [named = "", system = ""] = /^<([^>]*)>/.exec(text) ?? [];
  return { geometry: readWkt(text.slice(named.length)), system };
}

function partsOf(geometry: Geometry): SimpleGeometry[] {
  return geometry instanceof GeometryCollection ? geometry.getGeometriesArray().flatMap(partsOf) : [geometry as SimpleGeometry];
}

function swapAxes(part: SimpleGeometry): void {
  const flat = part.getFlatCoordinates();
  for (let at = 0; at < flat.length; at += part.getStride()) [flat[at], flat[at + 1]] = [flat[at + 1]!, flat[at]!];
  part.changed();
}

// Converts the parts to longitude and latitude if their system allows it. Returns their system.
function normalize(parts: SimpleGeometry[], system: string): string {
  if (system === "" || /\bCRS:?84h?$/.test(system)) return "";
  const code = /epsg.*[/:#](\d+)$/i.exec(system.slice(-100))?.[1];
  if (code === "3857") parts.forEach((part) => part.transform("EPSG:3857", "EPSG:4326"));
  else if (code !== "4326" && code !== "4979") return code ? `EPSG:${code}` : system;
  // By convention, the two old spellings of these systems put the longitude first.
  else if (!/^EPSG:|epsg\.xml#/.test(system)) parts.forEach(swapAxes);
  return "";
}

// Returns undefined for a malformed literal. An empty geometry has no parts.
function read(syntax: Syntax, text: string): { parts: SimpleGeometry[]; system: string } | undefined {
  if (text === "") return { parts: [], system: "" };
  try {
    const { geometry, system } = parse(syntax, text);
    // OpenLayers gives an empty point the coordinates NaN.
    const isEmptyPoint = (part: SimpleGeometry): boolean => syntax === "wkt" && part.getType() === "Point" && part.getFlatCoordinates().every(Number.isNaN);
    const parts = partsOf(geometry).filter((part) => part.getFlatCoordinates().length > 0 && !isEmptyPoint(part));
    const isSound = (part: SimpleGeometry): boolean => part.getStride() >= 2 && part.getFlatCoordinates().every((one) => Number.isFinite(one) && Math.abs(one) < 1e15);
    return parts.every(isSound) ? { parts, system: normalize(parts, system) } : undefined;
  } catch {
    return undefined;
  }
}

// The first geometry decides the reference system. One that is too large leaves room for later ones.
export function shapesOf(literals: Found["literals"]): Shapes {
  const shapes: Shapes = { drawn: [], system: "", left: { empty: 0, unreadable: 0, otherSystem: 0, tooLarge: 0 } };
  let room = verticesMax;
  for (const { row, syntax, text } of literals) {
    const one = read(syntax, text.trim());
    const vertices = one?.parts.reduce((sum, part) => sum + part.getFlatCoordinates().length / part.getStride(), 0) ?? 0;
    if (!one) ++shapes.left.unreadable;
    else if (vertices === 0) ++shapes.left.empty;
    else if (shapes.drawn.length > 0 && one.system !== shapes.system) ++shapes.left.otherSystem;
    else if (vertices > room) ++shapes.left.tooLarge;
    else {
      room -= vertices;
      shapes.system = one.system;
      shapes.drawn.push({ row, geometry: one.parts.length === 1 ? one.parts[0]! : new GeometryCollection(one.parts) });
    }
  }
  return shapes;
}
