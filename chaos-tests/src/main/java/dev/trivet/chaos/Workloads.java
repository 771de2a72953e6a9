package dev.trivet.chaos;

import dev.trivet.chaos.environment.Capability;
import dev.trivet.chaos.environment.Clusters;
import dev.trivet.chaos.environment.Environment;
import dev.trivet.chaos.workload.Bank;
import dev.trivet.chaos.workload.HistoryWorkload;
import dev.trivet.chaos.workload.Leases;
import dev.trivet.chaos.workload.Lists;
import dev.trivet.chaos.workload.Locks;
import dev.trivet.chaos.workload.Registers;
import dev.trivet.chaos.workload.Sets;
import dev.trivet.chaos.workload.Watches;
import dev.trivet.chaos.workload.database.Database;
import dev.trivet.chaos.workload.database.DatabaseWorkload;
import dev.trivet.chaos.workload.database.MariaDb;
import dev.trivet.chaos.workload.database.Postgres;
import dev.trivet.chaos.workload.ledger.BlobWorkload;
import dev.trivet.chaos.workload.ledger.FileWorkload;
import dev.trivet.chaos.workload.ledger.KeyWorkload;
import dev.trivet.chaos.workload.ledger.LedgerWorkload;
import dev.trivet.chaos.workload.ledger.SharedFileWorkload;
import dev.trivet.chaos.workload.stress.StressWorkload;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;

/** Every workload, by name. */
final class Workloads {
  private static final String ALL = "all";

  /**
   * The pause of workloads that only generate writes, since they share the machine with the nodes.
   */
  private static final long PAUSE_MILLIS = 40;

  private static final long BLOB_PAUSE_MILLIS = 150;

  private static final String BLOBS = "blobs";
  private static final String FILES = "files";
  private static final String SHARED_FILES = "shared-files";

  private Workloads() {}

  /**
   * @param names or "all": each that the nodes have the API for, except those that need a mount,
   *     and "s3-registers", which needs an S3 port
   * @param mountFlags JVM flags for the mounts of the databases
   * @param directory the directory for the workloads' local files
   * @throws IllegalArgumentException with the names that there are
   */
  static List<HistoryWorkload> named(
      List<String> names,
      Environment environment,
      long seed,
      Registers.Reads reads,
      List<String> mountFlags,
      Path directory) {
    List<String> endpoints = environment.endpoints();
    Map<String, Supplier<HistoryWorkload>> known = new LinkedHashMap<>();
    known.put("registers", () -> Registers.ofKeys(endpoints, seed, reads));
    known.put("lists", () -> new Lists(endpoints, seed));
    known.put("bank", () -> new Bank(endpoints, seed));
    known.put("sets", () -> new Sets(endpoints, seed));
    known.put("locks", () -> Locks.locks(endpoints, seed));
    known.put("elections", () -> Locks.elections(endpoints, seed));
    known.put("leases", () -> new Leases(endpoints, seed));
    known.put("watches", () -> new Watches(endpoints, seed));
    known.put(
        "keys", () -> new LedgerWorkload("keys", () -> new KeyWorkload(endpoints, PAUSE_MILLIS)));
    // All others use only etcd's API.
    if (environment.obstacle(Set.of(Capability.TRIVET)).isEmpty()) {
      known.put(
          BLOBS,
          () -> new LedgerWorkload(BLOBS, () -> new BlobWorkload(endpoints, BLOB_PAUSE_MILLIS)));
      known.put("blob-registers", () -> Registers.ofBlobs(endpoints, seed));
    }
    Set<String> wanted = new LinkedHashSet<>();
    for (String name : names) {
      wanted.addAll(name.equals(ALL) ? known.keySet() : Set.of(name));
    }
    if (known.containsKey(BLOBS)) {
      known.put(
          "s3-registers", () -> Registers.ofS3Objects(endpoints, environment.enableS3(), seed));
      known.put(
          FILES,
          () ->
              new LedgerWorkload(
                  FILES, () -> new FileWorkload(endpoints, Clusters.java(), directory)));
      known.put(
          "postgres", () -> database("postgres", Postgres::new, endpoints, mountFlags, directory));
      known.put(
          "mariadb", () -> database("mariadb", MariaDb::new, endpoints, mountFlags, directory));
      known.put(
          SHARED_FILES,
          () ->
              new LedgerWorkload(
                  SHARED_FILES,
                  () -> new SharedFileWorkload(endpoints, Clusters.java(), directory)));
      for (String name : StressWorkload.NAMES) {
        known.put(name, () -> new StressWorkload(name, endpoints, seed, directory));
      }
    }
    List<HistoryWorkload> chosen = new ArrayList<>();
    for (String name : wanted) {
      Supplier<HistoryWorkload> workload = known.get(name);
      if (workload == null) {
        throw new IllegalArgumentException(
            "no workload is called '" + name + "', there are: " + known.keySet());
      }
      chosen.add(workload.get());
    }
    return chosen;
  }

  private static HistoryWorkload database(
      String name,
      Function<Database.Directories, Database> system,
      List<String> endpoints,
      List<String> mountFlags,
      Path directory) {
    List<String> java = new ArrayList<>(Clusters.java());
    java.addAll(mountFlags);
    return new LedgerWorkload(
        name, () -> new DatabaseWorkload(name, system, endpoints, java, directory));
  }
}
