package dev.trivet.backup;

import static dev.trivet.backup.TestCluster.PATIENCE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.backup.repository.Repository;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.posix.Modes;
import dev.trivet.proto.api.ReadDirectoryRequest;
import dev.trivet.proto.api.ReadDirectoryResponse;
import dev.trivet.proto.api.ReadFileRequest;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.backup.RestoreReport;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.DirectoryEntry;
import dev.trivet.store.Directories;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.net.URLDecoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * What a restore has brought back, and what it has named as lost.
 *
 * @param items the readable ones, named as in {@link SampleItems}
 */
record RestoredItems(Map<String, ByteString> items, List<String> lost) {
  private static final AtomicInteger COPIES = new AtomicInteger();

  /** Writes a section to a new directory, without a cluster. */
  static RestoredItems offline(
      Repository repository, BackupSummary backup, Section section, Path directory)
      throws IOException {
    PathRestore.Existing fail = PathRestore.Existing.FAIL;
    RestoreReport report;
    if (section.getKind() == Section.Kind.VOLUME) {
      try (PathRestore restore =
          new PathRestore(repository, section.getName(), List.of("/"), fail)) {
        report = unlessNothing(() -> restore.intoDirectory(backup, directory));
      }
    } else {
      try (LocalExport export = new LocalExport(repository, backup, directory, fail)) {
        report =
            unlessNothing(() ->
                section.getKind() == Section.Kind.BUCKET
                    ? export.blobs(section.getName(), List.of("/"))
                    : export.keys());
      }
    }
    Map<String, ByteString> items = inDirectory(section, directory);
    Directories.deleteTree(directory);
    return of(items, report);
  }

  /** Restores a volume or bucket under a new name. */
  static RestoredItems inCluster(
      Repository repository, BackupSummary backup, Section section, TrivetClient client)
      throws IOException {
    String name = "copy" + COPIES.incrementAndGet();
    RestoreTransfer.Target target =
        new RestoreTransfer.Target(section.getKind(), section.getName(), name);
    RestoreReport report =
        unlessNothing(
            () -> new RestoreTransfer(client, repository, backup, target).runDespiteDamage(0));
    return of(report.getSectionsCount() == 0 ? Map.of() : read(client, section, name), report);
  }

  private static RestoredItems of(Map<String, ByteString> items, RestoreReport report) {
    assertThat(report.getLostNamesCount())
        .isEqualTo(Math.min(report.getLostTotal(), LostData.MAX_NAMES));
    assertThat(report.getDamageCount() > 0)
        .as("damage in " + report)
        .isEqualTo(report.getLostTotal() > 0);
    return new RestoredItems(items, report.getLostNamesList());
  }

  private static RestoreReport unlessNothing(Supplier<RestoreReport> restore) {
    try {
      return restore.get();
    } catch (TrivetException e) {
      assertThat(e.code()).as(e.toString()).isEqualTo(ErrorCode.REPOSITORY_DAMAGED);
      assertThat(e).hasMessageContaining("nothing was restored, and it has cost");
      return RestoreReport.newBuilder()
          .addDamage("any")
          .addLostNames("everything, and their names")
          .setLostTotal(1)
          .build();
    }
  }

  static String prefixOf(Section section) {
    return switch (section.getKind()) {
      case VOLUME -> "file " + section.getName() + ":/";
      case BUCKET -> "blob " + section.getName() + "/";
      default -> "key ";
    };
  }

  static Map<String, ByteString> inDirectory(Section section, Path directory) throws IOException {
    Map<String, ByteString> items = new TreeMap<>();
    if (Files.exists(directory)) {
      try (Stream<Path> all = Files.walk(directory)) {
        for (Path file : all.filter(each -> Files.isRegularFile(each, NOFOLLOW_LINKS)).toList()) {
          String name = directory.relativize(file).toString();
          boolean isKey = section.getKind() == Section.Kind.CLUSTER;
          items.put(
              prefixOf(section) + (isKey ? URLDecoder.decode(name, UTF_8) : name),
              ByteString.copyFrom(Files.readAllBytes(file)));
        }
      }
    }
    return items;
  }

  /** The readable files or blobs of a section, which the cluster has under a name. */
  static Map<String, ByteString> read(TrivetClient client, Section section, String name)
      throws IOException {
    Map<String, ByteString> items = new TreeMap<>();
    if (section.getKind() == Section.Kind.VOLUME) {
      readFiles(client, name, 1, prefixOf(section), items);
      return items;
    }
    List<String> keys = new ArrayList<>();
    client.blobs().forEach(name, "", blob -> keys.add(blob.getKey()));
    assertThat(client.blobs().buckets())
        .filteredOn(bucket -> bucket.getName().equals(name))
        .singleElement()
        .satisfies(bucket -> assertThat(bucket.getObjectCount()).isEqualTo(keys.size()));
    for (String key : keys) {
      ByteString.Output bytes = ByteString.newOutput();
      try {
        var _ = client.blobs().get(name, key, bytes);
        items.put(prefixOf(section) + key, bytes.toByteString());
      } catch (TrivetException e) {
        assertThat(e.code()).as(e.toString()).isEqualTo(ErrorCode.DATA_LOST);
      }
    }
    return items;
  }

  private static void readFiles(
      TrivetClient client,
      String volume,
      long directory,
      String prefix,
      Map<String, ByteString> items) {
    var volumes = VolumesGrpc.newBlockingStub(client.channel()).withDeadlineAfter(PATIENCE);
    ReadDirectoryRequest.Builder request =
        ReadDirectoryRequest.newBuilder().setVolume(volume).setInode(directory).setLimit(256);
    ReadDirectoryResponse page;
    do {
      page = volumes.readDirectory(request.build());
      for (DirectoryEntry child : page.getEntriesList()) {
        request.setAfterName(child.getName());
        Attributes file = child.getAttributes();
        String name = prefix + child.getName().toStringUtf8();
        if (Modes.isDirectory(file)) {
          readFiles(client, volume, file.getInode(), name + "/", items);
        } else if (Modes.isRegular(file)) {
          List<ByteString> parts = new ArrayList<>();
          try {
            volumes
                .readFile(
                    ReadFileRequest.newBuilder()
                        .setVolume(volume)
                        .setInode(file.getInode())
                        .setLength(file.getSizeBytes())
                        .build())
                .forEachRemaining(part -> parts.add(part.getData()));
            items.put(name, ByteString.copyFrom(parts));
          } catch (StatusRuntimeException e) {
            assertThat(e.getStatus().getCode()).as(e.toString()).isEqualTo(Status.Code.DATA_LOSS);
          }
        }
      }
    } while (page.getMore());
  }

  /**
   * Asserts that no item is wrong or invented, that none is missing without being named, and that
   * none is named although it is there. Returns the missing ones.
   */
  Set<String> missingOf(Map<String, ByteString> expected, String context) {
    assertThat(items.keySet())
        .as("wrong after " + context)
        .filteredOn(name -> !requireNonNull(items.get(name)).equals(expected.get(name)))
        .isEmpty();
    assertThat(lost).as("named after " + context).noneMatch(items::containsKey);
    Set<String> missing = new TreeSet<>(expected.keySet());
    missing.removeAll(items.keySet());
    if (lost.stream().noneMatch(name -> name.endsWith(", and their names"))) {
      assertThat(lost).as("named after " + context).containsAll(missing);
    }
    return missing;
  }
}
