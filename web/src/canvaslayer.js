// A Leaflet layer that is one canvas over the whole map, painted on demand.
import L from "leaflet";
import { nearestCopy } from "./geo.js";
import { worldAt } from "./streets.js";

const sharpest = 2; // device pixels per CSS pixel; more costs and nobody sees it

const viewOf = (map) => [map.getZoom(), map.getPixelOrigin(), map._getMapPanePos(), map.getSize()].join();

export const CanvasLayer = L.Layer.extend({
  /** paint(ctx, map, size) draws in CSS pixels from the top left of the map. */
  initialize(paint, options) {
    this.paint = paint;
    L.setOptions(this, options);
  },

  onAdd(map) {
    this.canvas = L.DomUtil.create("canvas", "kith-canvas leaflet-zoom-animated");
    this.canvas.setAttribute("aria-hidden", "true");
    this.ctx = this.canvas.getContext("2d", { alpha: true });
    this.getPane().append(this.canvas);
    map.on("resize", this.redraw, this);
    map.on("move viewreset zoomend moveend", this.onMove, this);
    map.on("zoomanim", this.onZoomAnim, this);
    this.redraw();
  },

  onRemove(map) {
    map.off("resize", this.redraw, this);
    map.off("move viewreset zoomend moveend", this.onMove, this);
    map.off("zoomanim", this.onZoomAnim, this);
    this.canvas.remove();
  },

  // Leaflet announces one change of the view with up to four events.
  onMove() {
    if (viewOf(this._map) !== this.painted) this.redraw();
  },

  // While Leaflet animates a zoom, the canvas is scaled with the map; what was
  // painted meanwhile would be in the wrong place.
  onZoomAnim(e) {
    this.zooming = true;
    const map = this._map;
    const topLeft = map._latLngBoundsToNewLayerBounds(map.getBounds(), e.zoom, e.center).min;
    L.DomUtil.setTransform(this.canvas, topLeft, map.getZoomScale(e.zoom));
    map.once("zoomend", () => {
      this.zooming = false;
      this.redraw();
    });
  },

  redraw() {
    if (this.zooming || !this._map) return;
    this.painted = viewOf(this._map);
    const size = this._map.getSize();
    const scale = Math.min(sharpest, window.devicePixelRatio || 1);
    const [w, h] = [Math.round(size.x * scale), Math.round(size.y * scale)];
    if (this.canvas.width !== w || this.canvas.height !== h) {
      this.canvas.width = w;
      this.canvas.height = h;
      this.canvas.style.width = `${size.x}px`;
      this.canvas.style.height = `${size.y}px`;
    }
    L.DomUtil.setPosition(this.canvas, this._map.containerPointToLayerPoint([0, 0]));
    this.ctx.setTransform(scale, 0, 0, scale, 0, 0);
    this.ctx.clearRect(0, 0, size.x, size.y);
    this.paint(this.ctx, this._map, size);
  },
});

/** Where a place is, from the top left of the map, to a fraction of a pixel. */
export function onMap(map, lat, lng) {
  return map.project([lat, lng]).subtract(map.getPixelOrigin()).add(map._getMapPanePos());
}

/**
 * Like onMap, for thousands of places, where Leaflet takes too long. It is valid until the map moves.
 * @param {L.Map} map @returns {(place: {lat: number, lng: number}) => {x: number, y: number}} the copy nearest to the middle of the map
 */
export function projector(map) {
  const { lng: middle } = map.getCenter();
  const [left, top] = worldAt(0, 0);
  const corner = onMap(map, 0, 0);
  const scale = 2 ** map.getZoom();
  return ({ lat, lng }) => {
    const [x, y] = worldAt(lat, nearestCopy(lng, middle));
    return { x: (x - left) * scale + corner.x, y: (y - top) * scale + corner.y };
  };
}
