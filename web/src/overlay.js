// Leaflet shapes that belong to a component.
import L from "leaflet";
import { useEffect } from "preact/hooks";

/**
 * Keeps shapes on the map until the component unmounts.
 * @param {import("./map.js").KithMap | null} view
 * @param {(middle: number) => L.Layer[]} shapes middle is the longitude of the map's centre
 * @param {unknown[]} inputs the shapes are redrawn when one changes
 */
export function useOverlay(view, shapes, inputs) {
  useEffect(() => {
    if (!view) return;
    const { map } = view;
    const group = L.layerGroup().addTo(map);
    let drawnAt = Infinity;
    // The map repeats east and west, so a long pan can bring another copy of a shape into view.
    const draw = () => {
      const { lng } = map.getCenter();
      if (Math.abs(lng - drawnAt) < 10) return;
      drawnAt = lng;
      group.clearLayers();
      for (const shape of shapes(lng)) group.addLayer(shape);
    };
    draw();
    map.on("moveend", draw);
    return () => {
      map.off("moveend", draw);
      group.remove();
    };
  }, [view, ...inputs]);
}
