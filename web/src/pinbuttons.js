// Transparent buttons over the pins on the canvas, for keyboards and screen readers.
import L from "leaflet";

export class PinButtons {
  /** @type {Map<string, HTMLButtonElement>} */
  #buttons = new Map();
  #map;
  #onSelect;

  /** @param {L.Map} map @param {(user: string) => void} onSelect */
  constructor(map, onSelect) {
    this.#map = map;
    this.#onSelect = onSelect;
  }

  /** @param {{user: string, label: string, at: {x: number, y: number}}[]} pins in container pixels */
  show(pins) {
    const unused = new Map(this.#buttons);
    for (const { user, label, at } of pins) {
      const button = this.#buttons.get(user) ?? this.#add(user);
      unused.delete(user);
      if (button.getAttribute("aria-label") !== label) button.setAttribute("aria-label", label);
      L.DomUtil.setPosition(button, this.#map.containerPointToLayerPoint([at.x, at.y]));
    }
    for (const [user, button] of unused) {
      button.remove();
      this.#buttons.delete(user);
    }
  }

  /** @param {string} user */
  #add(user) {
    const button = L.DomUtil.create("button", "pin-button", this.#map.getPane("markerPane"));
    button.dataset.pin = user;
    button.addEventListener("click", (event) => {
      if (event.detail > 0) return; // a pointer's click goes to the map, which tells it from a drag
      event.stopPropagation();
      this.#onSelect(user);
    });
    this.#buttons.set(user, button);
    return button;
  }
}
