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
  { page: "services", label: "Services", icon: "services", isForAdmins: true },
  { page: "volumes", label: "Volumes", icon: "volume" },
  { page: "buckets", label: "Buckets", icon: "bucket" },
  { page: "keys", label: "Keys", icon: "list" },
  { page: "users", label: "Users", icon: "user", isForAdmins: true },
  { page: "roles", label: "Roles", icon: "shield", isForAdmins: true },
  { page: "access-keys", label: "Access keys", icon: "key" },
  { page: "maintenance", label: "Backups and scrub", icon: "archive", isForAdmins: true },
  { page: "webhooks", label: "Alerts and webhooks", icon: "bell", isForAdmins: true },
  { page: "audit", label: "Audit log", icon: "history", isForAdmins: true },
];

const HEALTH = { OK: "Healthy", WARNING: "Needs attention", CRITICAL: "Failing" };

export function Brand() {
  return h("span", { class: "brand" }, h("img", { src: "icon.svg", alt: "" }), "Trivet");
}

/**
 * @param {object} props
 * @param {string} [props.section] the page of the current navigation entry
 * @param {import("../lib/api.js").Message} props.overview
 * @param {Error} [props.error] of the latest poll
 * @param {() => void} props.onLogOut
 * @param {import("preact").ComponentChildren} props.children
 */
export function Shell({ section, overview, error, onLogOut, children }) {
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
        SECTIONS.filter(({ isForAdmins }) => overview.isAdmin || !isForAdmins).map(link),
      ),
      h(
        "a",
        { class: `health ${level.toLowerCase()}`, href: href("") },
        error ? "Not connected" : HEALTH[level],
      ),
      h(Account, { user: overview.user, onLogOut }),
    ),
    h(
      "main",
      { ref: main, tabIndex: -1 },
      showsVerdict &&
        (error
          ? h(Offline, { clusterStatus: overview.status })
          : h(Verdict, {
              ...overview.verdict,
              hasLink: overview.isAdmin && section !== "maintenance",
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
          overview.isAdmin &&
            section !== "maintenance" &&
            h("a", { href: href("maintenance") }, "See the details"),
        ),
      children,
    ),
  );
}

/** @param {{user: string, onLogOut: () => void}} props */
function Account({ user, onLogOut }) {
  return h(
    "div",
    { class: "account" },
    h("span", { class: "muted" }, user ? h(Name, { text: user }) : "Authentication is off"),
    h(IconButton, { label: "Switch between light and dark", icon: "theme", onClick: toggleTheme }),
    user && h(IconButton, { label: "Log out", icon: "logout", onClick: onLogOut }),
  );
}
