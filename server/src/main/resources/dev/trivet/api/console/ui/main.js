import { h, render } from "preact";
import { DialogHost } from "./components/dialog.js";
import { mayOpen, Shell } from "./components/shell.js";
import { Empty, Failure, Loading } from "./components/states.js";
import { Toasts } from "./components/toasts.js";
import { cluster, isLeaving, pollCluster } from "./lib/cluster.js";
import { route } from "./lib/router.js";
import { useStore } from "./lib/store.js";
import { AccessKeysPage } from "./pages/access-keys.js";
import { AuditPage } from "./pages/audit.js";
import { BucketPage } from "./pages/bucket.js";
import { BucketSettingsPage } from "./pages/bucket-settings.js";
import { BucketsPage } from "./pages/buckets.js";
import { FilesPage } from "./pages/files.js";
import { KeysPage } from "./pages/keys.js";
import { LoginPage } from "./pages/login.js";
import { MaintenancePage } from "./pages/maintenance.js";
import { ObjectPage } from "./pages/object.js";
import { OverviewPage } from "./pages/overview.js";
import { RolesPage } from "./pages/roles.js";
import { ServicesPage } from "./pages/services.js";
import { confirmLogOut } from "./pages/uploads.js";
import { changeOwnPassword, UsersPage } from "./pages/users.js";
import { VolumePage } from "./pages/volume.js";
import { VolumesPage } from "./pages/volumes.js";
import { WebhooksPage } from "./pages/webhooks.js";

/** By route: the page, and the navigation entry that it belongs to. */
const PAGES = new Map([
  ["", [OverviewPage, ""]],
  ["services", [ServicesPage, "services"]],
  ["volumes", [VolumesPage, "volumes"]],
  ["volume", [VolumePage, "volumes"]],
  ["files", [FilesPage, "volumes"]],
  ["buckets", [BucketsPage, "buckets"]],
  ["bucket", [BucketPage, "buckets"]],
  ["bucket-settings", [BucketSettingsPage, "buckets"]],
  ["object", [ObjectPage, "buckets"]],
  ["keys", [KeysPage, "keys"]],
  ["users", [UsersPage, "users"]],
  ["roles", [RolesPage, "roles"]],
  ["access-keys", [AccessKeysPage, "access-keys"]],
  ["maintenance", [MaintenancePage, "maintenance"]],
  ["webhooks", [WebhooksPage, "webhooks"]],
  ["audit", [AuditPage, "audit"]],
]);

function NotFoundPage() {
  return h(Empty, { icon: "search", title: "There is no such page" });
}

function ClosedPage() {
  return h(Empty, { icon: "lock", title: "You do not have permission to see this" });
}

function App() {
  const { overview, error } = useStore(cluster);
  const { page, params } = useStore(route);
  if (useStore(isLeaving) || !overview) {
    return h("main", { class: "centered" }, error ? h(Failure, { error }) : h(Loading));
  }
  const [Page, section] = PAGES.get(page) ?? [NotFoundPage];
  return [
    overview.status
      ? h(
          Shell,
          {
            key: overview.user,
            section,
            overview,
            error,
            onLogOut: confirmLogOut,
            onPassword: changeOwnPassword,
          },
          h(mayOpen(section, overview) ? Page : ClosedPage, { params, overview, error }),
        )
      : h(LoginPage, { verdict: overview.verdict }),
    h(DialogHost, { key: "dialog", isHidden: !overview.status }),
    overview.status && h(Toasts),
  ];
}

render(h(App), document.getElementById("app"));
pollCluster();
