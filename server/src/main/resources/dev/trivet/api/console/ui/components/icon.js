import { h } from "preact";

const CIRCLE = "M3 12a9 9 0 1 0 18 0 9 9 0 1 0-18 0";

/** Outlines on a grid of 24 by 24. */
const PATHS = {
  overview: "M3 12h4l3-7 4 14 3-7h4",
  volume: "M3 14l3-9h12l3 9v5H3zM3 14h18M7 16.5h.01M10 16.5h.01",
  services: "M12 3l9 5-9 5-9-5zM3 12l9 5 9-5M3 16l9 5 9-5",
  bucket: "M4 7c0-4 16-4 16 0s-16 4-16 0l2 11.5c.5 3 11.5 3 12 0L20 7",
  list: "M4 6h3M11 6h9M4 12h3M11 12h9M4 18h3M11 18h9",
  user: "M8 8a4 4 0 1 0 8 0 4 4 0 1 0-8 0M5 21c0-8 14-8 14 0",
  shield: "M12 3l8 3v6c0 4-3 7.5-8 9-5-1.5-8-5-8-9V6z",
  key: "M3 16a4.5 4.5 0 1 0 9 0 4.5 4.5 0 1 0-9 0M11 12.5L20 4M16.5 7.5l3 3",
  archive: "M3 5h18v4H3zM5 9v11h14V9M10 13h4",
  bell: "M4 17h16l-2-3v-4a6 6 0 0 0-12 0v4zM10 20.5h4",
  send: "M21 3L3 10l7 4 4 7zM10 14L21 3",
  folder: "M3 5h6l2 3h10v11H3z",
  file: "M6 3h8l5 5v13H6zM14 3v5h5",
  link: "M9 15l6-6M11 6.5l1.5-1.5a4.6 4.6 0 0 1 6.5 6.5L17.5 13M13 17.5L11.5 19A4.6 4.6 0 0 1 5 12.5L6.5 11",
  plus: "M12 5v14M5 12h14",
  trash: "M4 7h16M9 7V4h6v3M6 7l1 13h10l1-13",
  edit: "M4 20l1-5L16 4l4 4L9 19zM14 6l4 4",
  download: "M12 4v11M7 11l5 5 5-5M5 20h14",
  upload: "M12 16V5M7 9l5-5 5 5M5 20h14",
  camera: "M3 8h4l2-3h6l2 3h4v11H3zM9 13a3 3 0 1 0 6 0 3 3 0 1 0-6 0",
  copy: "M9 9h11v11H9zM5 15H4V4h11v1",
  undo: "M8 4L4 8l4 4M4 8h10a6 6 0 0 1 0 12H9",
  eye: "M2 12c5-9 15-9 20 0-5 9-15 9-20 0M9.5 12a2.5 2.5 0 1 0 5 0 2.5 2.5 0 1 0-5 0",
  search: "M4 10.5a6.5 6.5 0 1 0 13 0 6.5 6.5 0 1 0-13 0M15.5 15.5L20 20",
  lock: "M5 11h14v9H5zM8 11V8a4 4 0 0 1 8 0v3",
  close: "M6 6l12 12M18 6L6 18",
  logout: "M10 4H5v16h5M10 12h10M16 8l4 4-4 4",
  theme: "M20 14.5A8.5 8.5 0 1 1 9.5 4 7.5 7.5 0 0 0 20 14.5z",
  settings:
    "M4 7h9M17 7h3M4 17h3M11 17h9M13 7a2 2 0 1 0 4 0 2 2 0 1 0-4 0M7 17a2 2 0 1 0 4 0 2 2 0 1 0-4 0",
  ascending: "M12 19V5M6 11l6-6 6 6",
  descending: "M12 5v14M6 13l6 6 6-6",
  unsorted: "M7 9l5-5 5 5M7 15l5 5 5-5",
  history: `${CIRCLE}M12 7v5l3.5 2`,
  ok: `${CIRCLE}M8 12l3 3 5-6`,
  warning: "M12 4l10 16H2zM12 10v4M12 17h.01",
  critical: `${CIRCLE}M12 7.5v5M12 16h.01`,
};

/** @typedef {keyof typeof PATHS} IconName */

/** @param {{icon: IconName}} props */
export function Icon({ icon }) {
  return h(
    "svg",
    { class: "icon", viewBox: "0 0 24 24", "aria-hidden": true },
    h("path", { d: PATHS[icon] }),
  );
}
