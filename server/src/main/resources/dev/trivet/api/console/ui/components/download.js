import { download } from "../lib/api.js";
import { toast } from "./toasts.js";

/**
 * The props that make a button download something, and report a failure.
 * @param {string} name for the message
 * @param {() => string | Promise<string>} findLink
 */
export function downloads(name, findLink) {
  async function onClick() {
    try {
      await download(await findLink());
    } catch (error) {
      toast(`${name} cannot be downloaded. ${error.message}`, "critical");
    }
  }
  return { icon: "download", onClick };
}
