// Requests to the node that served the page.
import { size } from "./format.js";

/**
 * A protobuf message in its JSON mapping: 64-bit numbers are strings, and bytes are base64.
 * @typedef {Record<string, any>} Message
 */

/** Another site cannot send this header, which is the protection against forged requests. */
const HEADERS = { "X-Trivet-Console": "1" };
const TIMEOUT_MILLIS = 30_000;

/** Replaces the texts that the API keeps for etcd's clients, and those that name no remedy. */
const MESSAGES = new Map([
  ["AUTH_FAILED", "The user name or password is wrong."],
  ["INVALID_AUTH_TOKEN", "Your session has expired."],
  ["INVALID_AUTH_MANAGEMENT", "While authentication is on, root and its role cannot be removed."],
  ["NO_LEADER", "The cluster has no leader, so it cannot serve this request."],
  ["OUTCOME_UNKNOWN", "The request timed out. A change may still have been applied."],
  [
    "NO_SPACE",
    "The cluster is out of space. Delete data that you no longer need, or add disk space.",
  ],
  ["OBJECT_LOCKED", "Object lock protects this version until its retention or legal hold ends."],
  ["TOO_MANY_REQUESTS", "The node is too busy. Try again in a moment."],
  [
    "UPGRADE_NOT_FINALIZED",
    "This needs a finished upgrade. Once every node runs the new version, run: trivet cluster finalize-upgrade",
  ],
]);

/** Rewords parts of messages that are made for logs. The nodes store them, so they cannot change. */
const REWORDINGS = [
  [/^etcdserver: /, ""],
  [/^permission denied$/, "$&. A user with the root role can grant it."],
  [
    /, whose session ends in -?\d+ ms unless renewed$/,
    ". Stop the container or unmount the volume first. If that server is gone, try again in a minute.",
  ],
  [
    /uses (\d+) bytes of its quota of (\d+), and (\d+) more do not fit$/,
    (_, used, quota, more) =>
      `uses ${size(used)} of its quota of ${size(quota)}, so ${size(more)} more do not fit.`,
  ],
  [
    /uses (\d+) bytes, more than a quota of (\d+): delete files first$/,
    (_, used, quota) =>
      `uses ${size(used)}, which is more than ${size(quota)}. Delete files first.`,
  ],
];

export class ApiError extends Error {
  /**
   * @param {string} code the name of an error code, or OFFLINE if the node did not respond
   * @param {string} message
   */
  constructor(code, message) {
    const text = REWORDINGS.reduce((result, rule) => result.replace(...rule), message);
    super(MESSAGES.get(code) ?? text.charAt(0).toUpperCase() + text.slice(1));
    this.code = code;
  }
}

const offline = () => new ApiError("OFFLINE", "This node does not respond.");

/**
 * Parses a response, and throws if it is an error.
 * @param {string} text
 * @returns {Message}
 */
function parse(text) {
  if (!text.startsWith("{")) {
    throw new ApiError("INTERNAL", text.trim() || "The node sent an empty response.");
  }
  const body = JSON.parse(text);
  if (body.error?.code) {
    throw new ApiError(body.error.code, body.error.message);
  }
  return body;
}

/**
 * @param {string} path below /ui/
 * @param {Message} request
 * @param {AbortSignal} signal
 */
function send(path, request, signal) {
  return fetch(path, { method: "POST", headers: HEADERS, body: JSON.stringify(request), signal });
}

/**
 * @param {string} path below /ui/
 * @param {Message} [request]
 * @param {number} [timeoutMillis]
 * @returns {Promise<Message>}
 */
export async function post(path, request = {}, timeoutMillis = TIMEOUT_MILLIS) {
  let text;
  try {
    text = await (await send(path, request, AbortSignal.timeout(timeoutMillis))).text();
  } catch {
    throw offline();
  }
  return parse(text);
}

/**
 * Calls a gRPC method as the logged-in user.
 * @param {string} method Service/Method
 * @param {Message} [request]
 */
export function call(method, request) {
  return post(`api/${method}`, request);
}

/**
 * The activity of all nodes together, as an ActivitySeries of console.proto.
 * @param {number} afterMillis
 * @param {string} [volume] only that of this volume
 */
export function recentActivity(afterMillis, volume = "") {
  return post(`activity?${new URLSearchParams({ volume })}`, { afterMillis });
}

/**
 * Calls a streaming method, and yields its responses until the signal aborts it.
 * @param {string} method Service/Method
 * @param {Message} request
 * @param {AbortSignal} signal
 * @returns {AsyncGenerator<Message>}
 */
export async function* stream(method, request, signal) {
  let rest = "";
  try {
    const response = await send(`api/${method}`, request, signal);
    const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
    for (let piece = await reader.read(); !piece.done; piece = await reader.read()) {
      const lines = (rest + piece.value).split("\n");
      rest = lines.pop();
      yield* lines.filter(Boolean).map(parse);
    }
  } catch (error) {
    throw error instanceof ApiError ? error : offline();
  }
  if (rest) {
    yield parse(rest);
  }
}

/**
 * Lets the browser save a link's content. It asks for the start first, because the browser would
 * not tell the page of an error.
 * @param {string} link
 */
export async function download(link) {
  const response = await fetch(link, { signal: AbortSignal.timeout(TIMEOUT_MILLIS) }).catch(() =>
    Promise.reject(offline()),
  );
  if (!response.ok) {
    parse(await response.text());
  }
  await response.body.cancel();
  Object.assign(document.createElement("a"), { href: link, download: "" }).click();
}

/**
 * Stores a file as an object. Uses XMLHttpRequest because fetch does not report upload progress.
 * @param {{bucket: string, key: string, replace?: "yes"}} target
 * @param {File} file
 * @param {(fraction: number) => void} onProgress
 * @param {AbortSignal} signal
 */
export async function upload(target, file, onProgress, signal) {
  const request = new XMLHttpRequest();
  request.open("POST", `upload?${new URLSearchParams(target)}`);
  Object.entries(HEADERS).forEach(([header, value]) => request.setRequestHeader(header, value));
  request.upload.onprogress = ({ loaded, total }) => onProgress(loaded / (total || 1));
  signal.addEventListener("abort", () => request.abort());
  await new Promise((resolve, reject) => {
    request.onload = resolve;
    request.onerror = request.onabort = () =>
      reject(new ApiError("OFFLINE", "The upload was interrupted."));
    request.send(file);
  });
  return parse(request.responseText);
}
