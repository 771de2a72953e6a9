// Makes the generator read the pages as GitHub does, so that one text serves both.
import { existsSync } from "node:fs";
import { posix } from "node:path";

const REPOSITORY = new URL("../../../", import.meta.url);
const PAGE = /^(docs\/.*|README|CHANGELOG|CONTRIBUTING|SECURITY)\.md$/;

/**
 * @param {string} heading
 * @returns {string}
 */
export function githubAnchor(heading) {
  return heading
    .toLowerCase()
    .replace(/[^\w -]/g, "")
    .replaceAll(" ", "-");
}

/** @param {import("vitepress").MarkdownRenderer} markdown */
export function renderLikeGithub(markdown) {
  const rules = markdown.renderer.rules;

  // Vue would evaluate double braces, which Docker's templates have.
  for (const name of ["text", "code_inline"]) {
    const render = rules[name];
    rules[name] = (...parameters) => render(...parameters).replaceAll("{{", "&#123;&#123;");
  }

  const renderCode = rules.fence;
  rules.fence = (tokens, index, ...rest) =>
    tokens[index].info === "mermaid"
      ? `<pre class="diagram" v-pre>${markdown.utils.escapeHtml(tokens[index].content)}</pre>`
      : renderCode(tokens, index, ...rest);

  markdown.core.ruler.push("repository-links", (state) => {
    for (const block of state.tokens) {
      block.children?.forEach((token, index, siblings) => {
        if (token.type === "link_open") {
          redirect(siblings.slice(index), state.env.relativePath);
        }
      });
    }
  });
}

/**
 * Changes a link whose target has another place on the site, or none. The generator checks the
 * links between pages.
 *
 * @param {object[]} tokens from the link's start on
 * @param {string} page
 */
function redirect(tokens, page) {
  const [link] = tokens;
  const [file, anchor] = link.attrGet("href").split("#");
  if (file === "" || /^[a-z]+:/.test(file)) {
    return;
  }
  const target = posix.join(posix.dirname(page), file);
  if (target === "README.md") {
    link.attrSet("href", anchor ? `/#${anchor}` : "/");
  } else if (!PAGE.test(target)) {
    if (!existsSync(new URL(target, REPOSITORY))) {
      throw new Error(`${page} has a dead link to ${file}`);
    }
    if (process.env.SITE_SOURCES) {
      link.attrSet("href", `${process.env.SITE_SOURCES}/${target}`);
    } else {
      for (const token of [link, tokens.find((each) => each.type === "link_close")]) {
        Object.assign(token, { type: "text", content: "" });
      }
    }
  }
}
