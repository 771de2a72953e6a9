// Uses the built site in Chromium, as a newcomer does at a desk and on a phone.
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { after, before, describe, test } from "node:test";
import { chromium } from "playwright-core";

/** The browser gets every response from the test, so it makes no connection. */
const ORIGIN = "http://127.0.0.1";

const SCREENS = { desktop: { width: 1366, height: 900 }, phone: { width: 390, height: 800 } };

/** The page must be among the first three results, which a phone shows without scrolling far. */
const QUESTIONS = {
  "how much memory do I need": "/docs/reference/sizing.html",
  "what happens when a server dies": "/docs/concepts.html",
  "move my compose project": "/docs/how-to/adopt.html",
  "how do I back up": "/docs/how-to/backup-restore.html",
  "upgrade to a new version": "/docs/how-to/upgrade.html",
};

function findChromium() {
  const found = process.env.PATH.split(":")
    .map((directory) => `${directory}/chromium`)
    .find((file) => existsSync(file));
  assert.ok(found, "this test needs chromium on the PATH");
  return found;
}

for (const [screen, viewport] of Object.entries(SCREENS)) {
  describe(`on a ${screen}`, () => {
    const problems = [];
    let browser;
    let page;

    before(async () => {
      browser = await chromium.launch({ executablePath: findChromium() });
      page = await browser.newPage({ viewport });
      page.on("pageerror", (error) => problems.push(error.message));
      await page.route("**", (route) => {
        const url = new URL(route.request().url());
        const path = `target/site${url.pathname.replace(/\/$/, "/index.html")}`;
        if (url.origin === ORIGIN && existsSync(path)) {
          return route.fulfill({ path });
        }
        problems.push(`${url} is not part of the site`);
        return route.abort();
      });
    });

    after(() => browser.close());

    const open = (path) => page.goto(ORIGIN + path, { waitUntil: "networkidle" });
    const capture = (title, fullPage = false) =>
      page.screenshot({ path: `target/screenshots/${screen}-${title}.png`, fullPage });

    test("the navigation leads from a task to its guide", async () => {
      await open("/");
      await capture("home");
      if (screen === "phone") {
        await page.getByRole("button", { name: "Menu" }).click();
      }
      const navigation = page.locator(".VPSidebar");
      await navigation.getByText("Store objects").click();
      await navigation.locator('a[href$="/how-to/s3.html"]').click();

      await page.waitForURL(`${ORIGIN}/docs/how-to/s3.html`);
      assert.deepEqual(problems, []);
    });

    test("the search finds the page for each question", async () => {
      await open("/");
      await page.getByRole("button", { name: "Search" }).click();
      const results = page.locator(".VPLocalSearchBox a.result");
      for (const [question, expected] of Object.entries(QUESTIONS)) {
        await page.getByRole("searchbox").fill("");
        await results.first().waitFor({ state: "detached" });
        await page.getByRole("searchbox").fill(question);
        await results.first().waitFor();

        const found = await results.evaluateAll((links) => links.map((link) => link.pathname));
        assert.ok(found.slice(0, 3).includes(expected), `'${question}' found ${found}`);
      }
      await capture("search");
      assert.deepEqual(problems, []);
    });

    test("each diagram is drawn, and the page is no wider than the screen", async () => {
      const source = await readFile("target/pages/docs/concepts.md", "utf8");
      const count = source.split("```mermaid").length - 1;
      await open("/docs/concepts.html");
      await page
        .locator(".diagram > svg")
        .nth(count - 1)
        .waitFor();
      await capture("concepts", true);

      assert.ok(count >= 3);
      assert.equal(await page.locator(".diagram .error-icon").count(), 0);
      assert.ok((await page.evaluate("document.documentElement.scrollWidth")) <= viewport.width);
      assert.deepEqual(problems, []);
    });
  });
}
