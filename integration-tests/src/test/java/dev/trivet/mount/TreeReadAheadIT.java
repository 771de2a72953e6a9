package dev.trivet.mount;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Strings;
import dev.trivet.archive.VolumeArchives;
import dev.trivet.proto.api.ReadDirectoryResponse;
import dev.trivet.proto.log.Durability;
import dev.trivet.proto.log.Sharing;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A new mount fetches the small files of a tree that a program walks, and never a stale one. */
@Tag("system")
final class TreeReadAheadIT extends KernelMounts {
  private static final int FILES_PER_DIRECTORY = 20;
  private static final int FILE_BYTES = 4096;

  @Test
  void grepOfTenThousandFilesTakesAtMost1500Requests() throws Exception {
    String volume = filled(node.newVolume(0, Durability.DURABILITY_CLOSE), 500);
    Mounted mounted = mount(volume);
    mounted.channel().forgetCalls();

    try (Shell shell = new Shell()) {
      shell.run(
          "test $(grep -rc '^file ' '%s' | grep -c '/[0-9]*:1$') = 10000"
              .formatted(mounted.directory()));
    }

    assertThat(mounted.channel().calls()).hasSizeBetween(500, 1500);
    assertThat(Files.readAllBytes(mounted.directory().resolve("7/3"))).isEqualTo(content(7, 3));
  }

  @Test
  void aProgramThatReadsTwoFilesFetchesNoOthers() throws IOException {
    Mounted mounted = mount(filled(node.newVolume(0, Durability.DURABILITY_CLOSE), 2));
    AtomicInteger fetched = countPrefetched(mounted.channel());

    assertThat(mounted.directory().resolve("0").toFile().list()).hasSize(FILES_PER_DIRECTORY);
    for (String name : List.of("0/5", "0/6", "0/5", "1/5")) {
      assertThat(Files.readAllBytes(mounted.directory().resolve(name))).hasSize(FILE_BYTES);
    }

    assertThat(fetched).hasValue(0);
  }

  @ParameterizedTest
  @EnumSource(names = {"SHARING_STRICT", "SHARING_DELEGATED"})
  void aFileThatWasReadAheadShowsEveryLaterWrite(Sharing sharing) throws IOException {
    String volume = filled(node.newSharedVolume(sharing), 1);
    try (SharingMount reader = new SharingMount(node, volume);
        SharingMount writer = new SharingMount(node, volume)) {
      enter(reader, writer);
      AtomicInteger fetched = countPrefetched(reader.channel);
      readThree(reader);
      assertThat(fetched).hasValue(FILES_PER_DIRECTORY);

      overwrite(writer, "10", content(1, 10));
      overwrite(reader, "11", content(1, 11));

      assertThat(reader.content("10")).isEqualTo(content(1, 10));
      assertThat(reader.content("11")).isEqualTo(content(1, 11));
      assertThat(reader.content("12")).isEqualTo(content(0, 12));
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"SHARING_STRICT", "SHARING_DELEGATED"})
  void aWriteThatOvertakesTheResponseOutdatesIt(Sharing sharing) throws IOException {
    String volume = filled(node.newSharedVolume(sharing), 1);
    try (SharingMount reader = new SharingMount(node, volume);
        SharingMount writer = new SharingMount(node, volume)) {
      enter(reader, writer);
      AtomicInteger overtaken = new AtomicInteger();
      reader.channel.response =
          response -> {
            if (response instanceof ReadDirectoryResponse) {
              overwrite(writer, "10", content(1, 10));
              overtaken.incrementAndGet();
            }
            return response;
          };

      readThree(reader);

      assertThat(overtaken).hasValue(1);
      assertThat(reader.content("10")).isEqualTo(content(1, 10));
    }
  }

  private static void enter(SharingMount reader, SharingMount writer) {
    reader.directory = requireNonNull(reader.lookup("0")).getInode();
    writer.directory = reader.directory;
    assertThat(reader.list()).hasSize(FILES_PER_DIRECTORY);
  }

  private static void readThree(SharingMount mount) {
    for (int file = 0; file < 3; file++) {
      assertThat(mount.content(Integer.toString(file))).isEqualTo(content(0, file));
    }
  }

  /** The size stays, and the bytes are committed. */
  private static void overwrite(SharingMount mount, String name, byte[] bytes) {
    long inode = mount.open(name);
    mount.write(inode, 0, bytes);
    mount.run(files -> files.sync(inode));
    mount.close(inode);
  }

  private static AtomicInteger countPrefetched(FaultyChannel channel) {
    AtomicInteger files = new AtomicInteger();
    channel.response =
        response -> {
          files.addAndGet(
              response instanceof ReadDirectoryResponse page ? page.getContentsCount() : 0);
          return response;
        };
    return files;
  }

  private static byte[] content(int directory, int file) {
    return Strings.padEnd("file " + directory + "/" + file, FILE_BYTES, '.').getBytes(UTF_8);
  }

  private static String filled(String volume, int directories) throws IOException {
    ByteArrayOutputStream archive = new ByteArrayOutputStream();
    try (TarArchiveOutputStream tar = new TarArchiveOutputStream(archive)) {
      for (int i = 0; i < directories * FILES_PER_DIRECTORY; i++) {
        int directory = i / FILES_PER_DIRECTORY;
        TarArchiveEntry entry = new TarArchiveEntry(directory + "/" + i % FILES_PER_DIRECTORY);
        entry.setSize(FILE_BYTES);
        tar.putArchiveEntry(entry);
        tar.write(content(directory, i % FILES_PER_DIRECTORY));
        tar.closeArchiveEntry();
      }
    }
    InputStream in = new ByteArrayInputStream(archive.toByteArray());
    var _ =
        VolumeArchives.read(
            node.client(),
            volume,
            in,
            VolumeArchives.Import.ALL,
            (path, reason) -> Assertions.fail(path + ": " + reason));
    return volume;
  }
}
