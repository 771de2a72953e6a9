import { defineConfig } from "vitepress";
import { githubAnchor, renderLikeGithub } from "./markdown.js";
import { sidebar } from "./sidebar.js";

/** These words are in most questions and on every page, so they would decide the ranking. */
function withoutCommonWords(word) {
  const common =
    /^(a|an|and|are|can|do|does|for|how|i|if|in|is|it|much|my|of|on|the|to|what|when|why)$/;
  const term = word.toLowerCase();
  return common.test(term) ? null : term;
}

/** In a short word, one changed letter gives another word: "new" would find "net". */
function allowedTypos(word) {
  return word.length > 4 ? 0.2 : 0;
}

/** Someone who searches usually wants a guide, and rarely the design or the history. */
function boostByKindOfPage(address) {
  if (/\/(adr|design)\/|CHANGELOG|CONTRIBUTING|\/cli\.html/.test(address)) {
    return 0.3;
  }
  return address.includes("/reference/") ? 1 : 1.5;
}

export default defineConfig({
  title: "Trivet",
  description: "Storage for containers that survives the loss of a server",
  base: process.env.SITE_BASE ?? "/",
  srcDir: "target/pages",
  outDir: "target/site",
  cacheDir: "target/cache",
  rewrites: { "README.md": "index.md" },
  // Otherwise every page would repeat the navigation's data.
  metaChunk: true,
  head: [["link", { rel: "icon", href: "data:," }]],
  markdown: {
    html: false,
    linkify: false,
    attrs: { disable: true },
    anchor: { slugify: githubAnchor },
    config: renderLikeGithub,
  },
  vite: { build: { chunkSizeWarningLimit: 2000 } },
  themeConfig: {
    nav: [
      { text: "Quickstart", link: "/docs/quickstart" },
      { text: "Find a task", link: "/docs/README" },
      { text: "Commands", link: "/docs/reference/cli" },
      { text: "Changelog", link: "/CHANGELOG" },
    ],
    sidebar: sidebar(),
    search: {
      provider: "local",
      options: {
        detailedView: true,
        // These functions run in the browser, so they must not use anything else in this file.
        miniSearch: {
          options: { processTerm: withoutCommonWords },
          searchOptions: { boostDocument: boostByKindOfPage, fuzzy: allowedTypos },
        },
      },
    },
  },
});
