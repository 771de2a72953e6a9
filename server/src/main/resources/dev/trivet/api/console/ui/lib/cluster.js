// The state of the cluster and of the login, which every page shares.
import { post } from "./api.js";
import { refresh } from "./load.js";
import { forgetHistory } from "./router.js";
import { Store } from "./store.js";

const POLL_MILLIS = 2_000;
/** A hidden tab polls only to keep its token alive. */
const HIDDEN_POLL_MILLIS = 60_000;
const TIMEOUT_MILLIS = 10_000;
const LOGOUT_PROBLEM = "trivet-logout-problem";

/**
 * The last Overview of console.proto, and the error if the latest poll failed.
 * @type {Store<{overview?: import("./api.js").Message, error?: Error}>}
 */
export const cluster = new Store({});

/** Why the session of this tab has ended; empty before the first login, and while there is one. */
export const endReason = new Store(sessionStorage.getItem(LOGOUT_PROBLEM) ?? "");
sessionStorage.removeItem(LOGOUT_PROBLEM);

/** The tab is about to be loaded again, without its user. */
export const isLeaving = new Store(false);

/** All tabs share the cookie, and so its end. */
const logouts = new BroadcastChannel("logout");
logouts.onmessage = leave;

/** Whose pages, dialogs and uploads the tab holds. It outlasts the session. */
let owner;
let lastAnswerMillis = Date.now();

/** Only loading the page again is sure to forget everything. */
function leave() {
  isLeaving.set(true);
  forgetHistory();
  location.reload();
}

export const isLoggedIn = () => Boolean(cluster.value.overview?.status) && !isLeaving.value;

/** @param {import("./api.js").Message} overview the node's latest */
function followSession({ status: current, user }) {
  const wasAway = Date.now() - lastAnswerMillis > 2 * HIDDEN_POLL_MILLIS;
  lastAnswerMillis = Date.now();
  if (current && owner && user !== owner) {
    leave();
  } else if (current) {
    owner = user;
    endReason.set(isLoggedIn() ? endReason.value : "");
  } else if (isLoggedIn() && !endReason.value) {
    endReason.set(
      wasAway
        ? "Your session expired while this page could not reach the cluster."
        : "The cluster has ended your session, as it does when the password changes or the user is deleted.",
    );
  }
}

/** @param {import("./api.js").Message} [standby] the field of the cluster's status */
export const isStandby = (standby) => Boolean(standby) && standby.phase !== "PROMOTED";

let timer;
let latestPoll = 0;

/** @param {typeof cluster.value} state */
const isDown = ({ overview, error }) => Boolean(error) || overview?.verdict?.hasQuorum === false;

/** Polls now, and from then on. */
export async function pollCluster() {
  clearTimeout(timer);
  const poll = ++latestPoll;
  const state = await post("api/Console/GetOverview", {}, TIMEOUT_MILLIS).then(
    (overview) => ({ overview }),
    (error) => ({ overview: cluster.value.overview, error }),
  );
  if (poll !== latestPoll) {
    return;
  }
  if (!state.error) {
    followSession(state.overview);
  }
  const hasRecovered = isDown(cluster.value) && !isDown(state);
  cluster.set(state);
  if (hasRecovered) {
    refresh();
  }
  timer = setTimeout(pollCluster, document.hidden ? HIDDEN_POLL_MILLIS : POLL_MILLIS);
}

document.addEventListener("visibilitychange", () => document.hidden || pollCluster());

/**
 * @param {string} user
 * @param {string} password
 */
export async function logIn(user, password) {
  await post("login", { name: user, password }).catch((error) => {
    throw error.code === "OUTCOME_UNKNOWN" ? new Error("The login timed out. Try again.") : error;
  });
  await pollCluster();
}

export async function logOut() {
  isLeaving.set(true);
  await post("logout").catch((error) => {
    if (error.code === "OFFLINE") {
      isLeaving.set(false);
      throw new Error("You are still logged in, because this node does not respond.");
    }
    // The node has deleted the cookie all the same.
    sessionStorage.setItem(
      LOGOUT_PROBLEM,
      `This browser is logged out, but a copy of its cookie would work for a few more minutes. ${error.message}`,
    );
  });
  logouts.postMessage("");
  leave();
}
