// The default theme, which also draws the diagrams.
import { onContentUpdated, withBase } from "vitepress";
import DefaultTheme from "vitepress/theme";
import "./style.css";

let library;

/** The library is larger than all other scripts, so only a page with a diagram loads it. */
function loadMermaid() {
  library ??= new Promise((resolve, reject) => {
    const script = document.createElement("script");
    script.src = withBase("/mermaid.tiny.js");
    script.onload = () => resolve(window.mermaid);
    script.onerror = reject;
    document.head.append(script);
  });
  return library;
}

async function drawDiagrams() {
  const nodes = document.querySelectorAll(".vp-doc .diagram:not([data-processed])");
  if (nodes.length > 0) {
    const mermaid = await loadMermaid();
    mermaid.initialize({
      startOnLoad: false,
      theme: "neutral",
      sequence: { mirrorActors: false, width: 110, actorMargin: 30 },
    });
    await mermaid.run({ nodes });
  }
}

export default { extends: DefaultTheme, setup: () => onContentUpdated(drawDiagrams) };
