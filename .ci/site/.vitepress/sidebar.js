// Derives the navigation from the indexes of the two manuals, so that a page is listed only there.
import { readFileSync } from "node:fs";
import { posix } from "node:path";

const DOCS = new URL("../../../docs/", import.meta.url);

/** @returns {import("vitepress").DefaultTheme.SidebarItem[]} */
export function sidebar() {
  const [, start, tasks] = read("README.md").split(/^## .*$/m);
  const [developers, decisions] = read("design/README.md").split(/^## .*$/m);
  const rows = tasks.split("\n").filter((line) => line.includes("]("));
  return [
    { text: "Start here", items: pagesIn(start, ".") },
    ...rows.map((row) => group(row.split("|")[1].trim(), pagesIn(row, "."))),
    group("Change Trivet", pagesIn(developers, "design")),
    group("Decision records", pagesIn(decisions, "design")),
  ];
}

function group(text, items) {
  return { text, items, collapsed: true };
}

/** The pages that a text in this directory links to, under their titles. */
function pagesIn(text, directory) {
  return [...text.matchAll(/\]\(([^)#]+)\.md\)/g)].map(([, link]) => {
    const page = posix.join(directory, link);
    return { text: read(`${page}.md`).match(/^# (.*)$/m)[1], link: posix.join("/docs", page) };
  });
}

function read(page) {
  return readFileSync(new URL(page, DOCS), "utf8");
}
