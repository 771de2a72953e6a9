// Previews of small objects. Their content is never parsed as markup.
import { h } from "preact";
import { showResult } from "../components/dialog.js";
import { whenLoaded } from "../components/states.js";
import { useLoad } from "../lib/load.js";

const MAX_IMAGE_BYTES = 10 << 20;
const MAX_TEXT_BYTES = 256 << 10;
const IMAGE = /^image\/(png|jpeg|gif|webp)\b|\.(png|jpe?g|gif|webp)$/i;
const TEXT = /^text\/|^application\/(json|xml|yaml)\b|\.(txt|md|log|csv|json|xml|ya?ml)$/i;

/**
 * A function that shows the preview; undefined if the object has none.
 * @param {string} name
 * @param {import("../lib/api.js").Message} manifest
 * @param {string} link downloads it
 */
export function previewOf(name, { contentType, sizeBytes }, link) {
  const is = (kind, maxBytes) =>
    sizeBytes > 0 && sizeBytes <= maxBytes && (kind.test(contentType) || kind.test(name));
  if (is(IMAGE, MAX_IMAGE_BYTES)) {
    const alt = "The object cannot be shown as an image.";
    return () => showResult("Preview", h("img", { class: "preview", src: link, alt }));
  }
  return is(TEXT, MAX_TEXT_BYTES) ? () => showResult("Preview", h(Text, { link })) : undefined;
}

/** @param {{link: string}} props */
function Text({ link }) {
  const loaded = useLoad(
    async () => {
      const response = await fetch(link);
      if (!response.ok || response.headers.get("content-length") > MAX_TEXT_BYTES) {
        await response.body.cancel();
        throw new Error("The object has changed, or cannot be read. Reload the page.");
      }
      return { text: await response.text() };
    },
    [link],
    0,
  );
  return whenLoaded(loaded, ({ text }) => h("pre", { class: "preview", tabIndex: 0 }, text));
}
