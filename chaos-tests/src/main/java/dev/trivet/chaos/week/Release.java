package dev.trivet.chaos.week;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * One stack file of an application.
 *
 * @param options how its settings differ from the usual ones
 * @param isBroken whether its containers exit at once
 */
record Release(App app, int version, int replicas, Set<String> options, boolean isBroken) {
  /** The container's label with its version. */
  static final String VERSION = "week.version";

  static final String NETWORK = "apps";

  private static final String DATA = "/var/lib/postgresql/data";

  static Release first(App app) {
    return new Release(app, 1, app.usualReplicas, Set.of(), false);
  }

  Release withReplicas(int count) {
    return new Release(app, version, count, options, isBroken);
  }

  /** The number of containers that should run. */
  int containers() {
    return app.isDatabase() ? Math.min(replicas, 1) : replicas;
  }

  /**
   * @param records the directory of the scripts and their records
   */
  String stackFile(String image, Path records) {
    List<String> mounts =
        new ArrayList<>(List.of(records + ":/records", "/bin/busybox:/busybox:ro"));
    if (app != App.PLAIN) {
      mounts.add("data:" + (app.isDatabase() ? DATA : "/files"));
      if (options.contains("two-paths")) {
        mounts.add("data:/again");
      }
    }
    return """
    version: "3.8"
    services:
      app:
        image: %s
        entrypoint: [sh, /records/%s]
        environment: {APP: %s, VERSION: "%d", BROKEN: "%s", SLOT: "%s", POSTGRES_PASSWORD: example, PGDATA: %s/pgdata}
        labels: {%s: "%d", dev.trivet.local: /records}
        volumes: ["%s"]
        networks: [%s]
        stop_signal: %s
        deploy:
          replicas: %d
          endpoint_mode: dnsrr
          restart_policy: {condition: any, delay: 1s}
          update_config: {parallelism: %d, failure_action: %s, order: %s}
          placement: {%s}
          resources: {limits: {memory: %s}}
    networks: {%s: {external: true}}
    volumes: {data: {driver: trivet, name: "%s", driver_opts: {%s}}}
    """
        .formatted(
            image,
            app.isDatabase() ? "database" : app == App.SLOTS ? "slot" : "server",
            app.stack(),
            version,
            isBroken,
            app == App.SLOTS ? "{{.Task.Slot}}" : "",
            DATA,
            VERSION,
            version,
            String.join("\", \"", mounts),
            NETWORK,
            app.isDatabase() ? "SIGINT" : app == App.SLOTS ? "SIGTERM" : "SIGKILL",
            replicas,
            options.contains("parallel") ? 2 : 1,
            options.contains("rollback") ? "rollback" : "pause",
            options.contains("start-first") ? "start-first" : "stop-first",
            app == App.SPARED
                ? "max_replicas_per_node: 1, constraints: [node.role == manager]"
                : "",
            options.contains("limit") ? "384M" : "512M",
            NETWORK,
            app.volume() + (app == App.SLOTS ? "-{{.Task.Slot}}" : ""),
            switch (app) {
              case SPARED -> "spares: 'true'";
              case WEB -> "shared: 'true'";
              case DB, PLAIN, SLOTS -> "";
            });
  }
}
