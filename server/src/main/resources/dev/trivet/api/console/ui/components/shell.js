// The frame around every page: navigation, the cluster's health and the user.
import { h } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { isStandby } from "../lib/cluster.js";
import { href, route } from "../lib/router.js";
import { toggleTheme } from "../lib/theme.js";
import { IconButton, Name, Time } from "./basics.js";
import { Icon } from "./icon.js";
import { Offline, Verdict } from "./verdict.js";

const SECTIONS = [
  { page: "", label: "Overview", icon: "overview" },
  { page: "services", label: "Services", icon: "services", needs: "seesAllStatus" },
  { page: "volumes", label: "Volumes", icon: "volume" },
  { page: "buckets", label: "Buckets", icon: "bucket" },
  { page: "keys", label: "Keys", icon: "list" },
  { page: "users", label: "Users", icon: "user", needs: "isAdmin" },
  { page: "roles", label: "Roles", icon: "shield", needs: "isAdmin" },
  { page: "access-keys", label: "Access keys", icon: "key" },
  { page: "maintenance", label: "Backups and scrub", icon: "archive", needs: "seesAllStatus" },
  { page: "webhooks", label: "Alerts and webhooks", icon: "bell", needs: "seesAllStatus" },
  { page: "audit", label: "Audit log", icon: "history", needs: "isAdmin" },
];

const HEALTH = { OK: "Healthy", WARNING: "Needs attention", CRITICAL: "Failing" };

/**
 * @param {string | undefined} section the page of a navigation entry
 * @param {import("../lib/api.js").Message} overview
 */
export function mayOpen(section, overview) {
  const needs = SECTIONS.find(({ page }) => page === section)?.needs;
  return !needs || overview[needs];
}

export function Brand() {
  return h("span", { class: "brand" }, h("img", { src: "icon.svg", alt: "" }), "Trivet");
}

/**
 * @param {object} props
 * @param {string} [props.section] the page of the current navigation entry
 * @param {import("../lib/api.js").Message} props.overview
 * @param {Error} [props.error] of the latest poll
 * @param {() => void} props.onLogOut
 * @param {() => void} props.onPassword
 * @param {import("preact").ComponentChildren} props.children
 */
export function Shell({ section, overview, error, onLogOut, onPassword, children }) {
  const main = useRef();
  useEffect(() => {
    // As after loading a page, the keyboard and screen readers continue with the new content.
    main.current.focus({ preventScroll: true });
    // On a phone, the navigation is one row that scrolls.
    document.querySelector("aside [aria-current=page]")?.scrollIntoView({ inline: "center" });
    scrollTo(0, 0);
  }, [route.value.page]);
  const link = ({ page, label, icon }) =>
    h(
      "a",
      { href: href(page), "aria-current": page === section && "page" },
      h(Icon, { icon }),
      label,
    );
  const level = error ? "CRITICAL" : overview.verdict.level;
  const showsVerdict = section === "" || level === "CRITICAL";
  return h(
    "div",
    { class: "shell" },
    h(
      "aside",
      null,
      h(Brand),
      h(
        "nav",
        { "aria-label": "Main" },
        SECTIONS.filter(({ page }) => mayOpen(page, overview)).map(link),
      ),
      h(
        "a",
        { class: `health ${level.toLowerCase()}`, href: href("") },
        error ? "Not connected" : HEALTH[level],
      ),
      h(Account, { user: overview.user, onLogOut, onPassword }),
    ),
    h(
      "main",
      { ref: main, tabIndex: -1 },
      showsVerdict &&
        (error
          ? h(Offline, { clusterStatus: overview.status })
          : h(Verdict, {
              ...overview.verdict,
              hasLink: overview.seesAllStatus && section !== "maintenance",
            })),
      isStandby(overview.status.standby) &&
        h(
          "p",
          { class: "notice accent" },
          "This cluster is a read-only standby. ",
          overview.status.standby.backupId && [
            "Its data was backed up ",
            h(Time, { millis: overview.status.standby.takenMillis }),
            ". ",
          ],
          overview.seesAllStatus &&
            section !== "maintenance" &&
            h("a", { href: href("maintenance") }, "See the details"),
        ),
      children,
    ),
  );
}

/** @param {{user: string, onLogOut: () => void, onPassword: () => void}} props */
function Account({ user, onLogOut, onPassword }) {
  return h(
    "div",
    { class: "account" },
    h("span", { class: "muted" }, user ? h(Name, { text: user }) : "Authentication is off"),
    h(IconButton, { label: "Switch between light and dark", icon: "theme", onClick: toggleTheme }),
    user && h(IconButton, { label: "Your password", icon: "lock", onClick: onPassword }),
    user && h(IconButton, { label: "Log out", icon: "logout", onClick: onLogOut }),
  );
}
