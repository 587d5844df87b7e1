// Draws geometries with OpenLayers, which is fetched with this file. The map has no tiles, so it
// asks no server for anything.
import { asArray } from "ol/color.js";
import ScaleLine from "ol/control/ScaleLine.js";
import Zoom from "ol/control/Zoom.js";
import { containsExtent, createEmpty, extend, getArea, getHeight, getWidth, type Extent } from "ol/extent.js";
import Feature, { type FeatureLike } from "ol/Feature.js";
import { defaults as interactions } from "ol/interaction/defaults.js";
import Graticule from "ol/layer/Graticule.js";
import VectorLayer from "ol/layer/Vector.js";
import OlMap from "ol/Map.js";
import Projection from "ol/proj/Projection.js";
import VectorSource from "ol/source/Vector.js";
import CircleStyle from "ol/style/Circle.js";
import Fill from "ol/style/Fill.js";
import Stroke from "ol/style/Stroke.js";
import Style from "ol/style/Style.js";
import Text from "ol/style/Text.js";
import View from "ol/View.js";
import type { Found } from "./literals";
import { shapesOf, type Shapes } from "./shapes";

// A number here is the index of a shape in `shapes.drawn`.
export interface Canvas {
  shapes: Shapes;
  mark(shape: number | undefined): void;
  show(shape?: number): void; // Without a shape, it shows all.
  destroy(): void;
}

export interface Listeners {
  hovered(shape: number | undefined): void;
  clicked(shape: number | undefined): void;
  // A map that is not one of the Earth has no scale line. It reports its width in its own units.
  spans(units: number): void;
}

const hitPixels = 4;
const paddingPixels = 40;
const mercatorBounds = [-180, -85, 180, 85];
const earthBounds = [-360, -90, 360, 90];

// The canvas knows no variables, and light-dark() is resolved only in a property of an element.
function colourOf(box: HTMLElement, name: string, opacity = 1): number[] {
  box.style.color = `var(${name})`;
  const colour = asArray(getComputedStyle(box).color).slice(0, 3);
  box.style.color = "";
  return [...colour, opacity];
}

function styleOf(box: HTMLElement, name: string, width: number): Style {
  const stroke = new Stroke({ color: colourOf(box, name), width });
  const image = new CircleStyle({ radius: 2.5 + width, stroke, fill: new Fill({ color: colourOf(box, name, 0.5) }) });
  return new Style({ stroke, image, fill: new Fill({ color: colourOf(box, name, 0.15) }) });
}

function graticuleOf(box: HTMLElement): Graticule {
  const label = { font: "11px system-ui, sans-serif", fill: new Fill({ color: colourOf(box, "--soft") }) };
  return new Graticule({
    strokeStyle: new Stroke({ color: colourOf(box, "--line") }),
    showLabels: true,
    lonLabelStyle: new Text({ ...label, textBaseline: "bottom" }),
    latLabelStyle: new Text({ ...label, textAlign: "end", textBaseline: "bottom", offsetX: -3 }),
    targetSize: 140,
    wrapX: false,
  });
}

// Mercator's projection keeps shapes, but it cannot show the poles. Coordinates of an unknown
// system, or beyond the Earth's, are drawn as they are.
function projectionOf(system: string, extent: Extent): string | Projection {
  if (system === "" && containsExtent(mercatorBounds, extent)) return "EPSG:3857";
  if (system === "" && containsExtent(earthBounds, extent)) return "EPSG:4326";
  const reach = 4 * Math.max(1, ...extent.map(Math.abs));
  return new Projection({ code: "plane", units: "pixels", extent: [-reach, -reach, reach, reach] });
}

function listen(map: OlMap, layer: VectorLayer, listeners: Listeners): void {
  const shapeAt = (pixel: number[]): number | undefined =>
    map.forEachFeatureAtPixel(pixel, (feature) => feature, { hitTolerance: hitPixels, layerFilter: (one) => one === layer })?.getId() as number | undefined;
  map.on("pointermove", (event) => event.dragging || listeners.hovered(shapeAt(event.pixel)));
  map.on("click", (event) => listeners.clicked(shapeAt(event.pixel)));
  map.getViewport()?.addEventListener("pointerleave", () => listeners.hovered(undefined));
}

function mapOf(box: HTMLElement, shapes: Shapes, listeners: Listeners): Omit<Canvas, "shapes"> {
  const extentOfAll = (): Extent => shapes.drawn.reduce((all, { geometry }) => extend(all, geometry.getExtent()), createEmpty());
  const projection = projectionOf(shapes.system, extentOfAll());
  const isEarth = typeof projection === "string";
  if (projection === "EPSG:3857") for (const { geometry } of shapes.drawn) geometry.transform("EPSG:4326", projection);
  const features = shapes.drawn.map(({ geometry }) => new Feature(geometry));
  features.forEach((feature, at) => feature.setId(at));

  // Small shapes lie on top, so that the pointer can reach them.
  const areaOf = (feature: FeatureLike): number => getArea(feature.getGeometry()!.getExtent());
  const layer = new VectorLayer({ source: new VectorSource({ features, wrapX: false }), style: styleOf(box, "--iri", 1.25), renderOrder: (a, b) => areaOf(b) - areaOf(a) });
  const marked = new VectorSource({ wrapX: false });
  const view = new View({ projection, multiWorld: true, enableRotation: false });
  const map = new OlMap({
    target: box,
    view,
    layers: [...(isEarth ? [graticuleOf(box)] : []), layer, new VectorLayer({ source: marked, style: styleOf(box, "--literal", 2.5) })],
    controls: isEarth ? [new Zoom(), new ScaleLine()] : [new Zoom()],
    interactions: interactions({ onFocusOnly: false }),
  });
  listen(map, layer, listeners);
  if (!isEarth) map.on("postrender", () => view.isDef() && listeners.spans(getWidth(view.calculateExtent())));
  return {
    mark(shape) {
      marked.clear();
      if (shape !== undefined) marked.addFeature(new Feature(shapes.drawn[shape]!.geometry));
    },
    show(shape) {
      map.updateSize();
      const extent = shape === undefined ? extentOfAll() : shapes.drawn[shape]!.geometry.getExtent();
      // A point has no size to fit, so it keeps the scale, or gets that of a town.
      const isPoint = getWidth(extent) + getHeight(extent) === 0;
      view.fit(extent, { padding: Array<number>(4).fill(paddingPixels), maxZoom: isPoint ? (view.getZoom() ?? 12) : undefined });
    },
    destroy: () => map.dispose(),
  };
}

// Nothing is seen until the caller calls `show`.
export function draw(box: HTMLElement, literals: Found["literals"], listeners: Listeners): Canvas {
  const shapes = shapesOf(literals);
  if (shapes.drawn.length === 0) return { shapes, mark() {}, show() {}, destroy() {} };
  return { shapes, ...mapOf(box, shapes, listeners) };
}
