package dev.trivet.tree;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import com.google.common.graph.Traverser;
import com.google.common.hash.Hashing;
import com.google.common.io.Closer;
import com.google.common.reflect.Reflection;
import com.google.protobuf.ByteString;
import dev.trivet.archive.TarReader;
import dev.trivet.archive.TarWriter;
import dev.trivet.backup.BackupFiles;
import dev.trivet.backup.repository.Progress;
import dev.trivet.backup.repository.RateLimit;
import dev.trivet.backup.repository.Repository;
import dev.trivet.backup.storage.DirectoryStorage;
import dev.trivet.backup.storage.Storage;
import dev.trivet.localio.PathCalls;
import dev.trivet.localio.RawPaths;
import dev.trivet.posix.Modes;
import dev.trivet.proto.api.ReadDirectoryRequest;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.files.Attributes;
import dev.trivet.testing.Seeds;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ForwardingClientCall;
import io.grpc.MethodDescriptor;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Every source of a copy with every target, and the requests that a copy takes. */
@Tag("system")
@Timeout(600)
final class TreeCopyTest {
  private static final boolean IS_ROOT = System.getProperty("user.name").equals("root");

  private enum Place {
    VOLUME,
    SNAPSHOT,
    BACKUP,
    TAR,
    DIRECTORY
  }

  @TempDir static Path directory;
  private static TreeNode node;

  @BeforeAll
  static void start() {
    node = new TreeNode(directory.resolve("node"));
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  static List<Long> seeds() {
    return Seeds.take(Integer.getInteger("trivet.trees", 1));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void eachPairOfSourceAndTargetKeepsWhatBothCanHold(long seed) throws IOException {
    ModelFile model = ModelFile.random(seed);
    String name = "seed-" + seed;
    for (Place place : List.of(Place.VOLUME, Place.TAR, Place.DIRECTORY)) {
      write(new TreeWalk(model), place, name);
    }
    var _ = node.run("volume snapshot create " + name + " saved");
    var _ = node.run("backup create --no-encryption --repo " + directory.resolve(name + ".repo"));

    for (Place source : Place.values()) {
      for (Place target : List.of(Place.VOLUME, Place.TAR, Place.DIRECTORY)) {
        String copy = "%s-%s-%s".formatted(name, source, target).toLowerCase(Locale.ROOT);
        Set<Place> way = EnumSet.of(source, target);
        try (Closer closer = Closer.create()) {
          write(open(source, name, closer), target, copy);

          assertThat(describe(open(target, copy, closer), way))
              .as("seed %d, from %s to %s", seed, source, target)
              .isEqualTo(describe(new TreeWalk(model), way));
        }
        if (target == Place.DIRECTORY && source != Place.DIRECTORY) {
          assertThat(linkedNames(directory.resolve(copy))).isEqualTo(linkedNames(model));
        }
        if (target == Place.VOLUME) {
          var _ = node.client.volumes().delete(copy, true);
        }
      }
    }
  }

  @Test
  void tenThousandSmallFilesAreReadWithAtMost1500Requests() throws IOException {
    ModelFile model = ModelFile.uniform(500);
    node.fill("many", new TreeWalk(model));
    AtomicInteger requests = new AtomicInteger();

    assertThat(readThrough("many", counting(requests, /* knowsContent= */ true)))
        .isEqualTo(describe(new TreeWalk(model), Set.of()));
    assertThat(requests).hasValueBetween(500, 1500);
    var _ = node.client.volumes().delete("many", true);
  }

  @Test
  void aLargeFileIsReadWithOneRequestForSeveralPieces() throws IOException {
    byte[] content = new byte[(30 << 20) + 7];
    new Random(1).nextBytes(content);
    ModelFile file =
        ModelFile.plain("file", Modes.REGULAR | 0644, ByteString.copyFrom(content), List.of());
    ModelFile tree = ModelFile.plain("", Modes.DIRECTORY | 0755, ByteString.EMPTY, List.of(file));
    node.fill("large", new TreeWalk(tree));
    AtomicInteger requests = new AtomicInteger();

    assertThat(readThrough("large", counting(requests, /* knowsContent= */ true)))
        .isEqualTo(describe(new TreeWalk(tree), Set.of()));
    assertThat(requests).hasValueBetween(9, 20);
  }

  @Test
  void aBackupOfFilesThatWereNotWrittenByNameIsReadAboutOnce() throws IOException {
    List<ModelFile> directories = new ArrayList<>(ModelFile.uniform(300).children());
    Collections.shuffle(directories, new Random(1));
    ModelFile model = ModelFile.plain("", Modes.DIRECTORY | 0755, ByteString.EMPTY, directories);
    node.fill("shuffled", new TreeWalk(model));
    var _ = node.run("backup create --no-encryption --repo " + directory.resolve("shuffled.repo"));
    var _ = node.client.volumes().delete("shuffled", true);
    AtomicLong read = new AtomicLong();

    try (Closer closer = Closer.create()) {
      BackupFiles.Tree saved = backup(metered(repositoryOf("shuffled"), read), "shuffled", closer);

      assertThat(describe(new TreeWalk(saved.root(true)), Set.of()))
          .isEqualTo(describe(new TreeWalk(model), Set.of()));
      long size = 300 * 20 * 4096;
      assertThat(read).hasValueBetween(size, size * 3 / 2);
      assertThat(saved.root(false).list().next())
          .extracting(TreeFile::name)
          .isEqualTo(TreeEntry.bytes("d0"));
    }
  }

  @Test
  void aNodeThatSendsNoContentWithItsPagesGivesTheSameCopy() throws IOException {
    ModelFile model = ModelFile.uniform(10);
    node.fill("old", new TreeWalk(model));
    AtomicInteger requests = new AtomicInteger();

    assertThat(readThrough("old", counting(requests, /* knowsContent= */ false)))
        .isEqualTo(describe(new TreeWalk(model), Set.of()));
    assertThat(requests).hasValueGreaterThan(200);
  }

  @Test
  void aFileWhoseSourceFailsGetsNoNameAndReplacesNothing() throws IOException {
    ByteString old = ByteString.copyFromUtf8("old");
    ModelFile file = ModelFile.plain("file", Modes.REGULAR | 0644, old, List.of());
    ModelFile tree = ModelFile.plain("", Modes.DIRECTORY | 0755, ByteString.EMPTY, List.of(file));
    TreeFile failing =
        new TreeFile() {
          @Override
          public Attributes attributes() {
            return file.attributes().toBuilder().setSizeBytes(40 << 20).build();
          }

          @Override
          public ByteString read(long offset, int length) throws IOException {
            if (offset > 30 << 20) {
              throw new IOException("broke off");
            }
            return ByteString.copyFrom(new byte[length]);
          }
        };
    write(new TreeWalk(tree), Place.VOLUME, "kept");
    write(new TreeWalk(tree), Place.DIRECTORY, "kept");

    try (FileSession session = FileSession.open(node.client, "kept", "test");
        VolumeWriter volume = new VolumeWriter(session);
        DirectoryWriter local = localWriter("kept")) {
      for (TreeTarget target : List.of(volume, local)) {
        for (String path : List.of("./file", "./new")) {
          assertThatThrownBy(() -> target.add(new TreeEntry(path, failing, "")))
              .hasMessageContaining("broke off");
        }
        target.finish();
      }
    }

    assertThat(node.run("volume files ls kept -o value")).isEqualTo("/file");
    assertThat(node.run("volume files ls kept")).contains(" 3 ");
    assertThat(directory.resolve("kept").toFile().list()).containsExactly("file");
    assertThat(directory.resolve("kept/file")).hasContent("old");
  }

  @Test
  void aDirectoryIsNeverLeftThroughALinkOfTheSameCopy() throws IOException {
    Path outside = Files.createDirectory(directory.resolve("outside"));
    ModelFile file = ModelFile.plain("", Modes.REGULAR | 0644, ByteString.EMPTY, List.of());
    Attributes link =
        Attributes.newBuilder()
            .setMode(Modes.SYMBOLIC_LINK | 0777)
            .setSymlinkTarget(RawPaths.bytesOf(outside))
            .build();

    try (DirectoryWriter target = localWriter("inside")) {
      // Enough files that the link waits for its batch.
      for (int i = 0; i < 40; i++) {
        var _ = target.add(new TreeEntry("./" + i, file, ""));
      }
      ModelFile made =
          new ModelFile(ByteString.EMPTY, link, List.of(), ByteString.EMPTY, List.of(), List.of());
      var _ = target.add(new TreeEntry("./link", made, ""));

      assertThatThrownBy(() -> target.add(new TreeEntry("./link/file", file, "")))
          .hasMessageContaining("with a directory");
    }
    assertThatThrownBy(() -> new TreeEntry("./../outside/file", file, ""))
        .hasMessageContaining("not a path within a tree");
    assertThat(outside).isEmptyDirectory();
  }

  private static ClientInterceptor counting(AtomicInteger requests, boolean knowsContent) {
    return new ClientInterceptor() {
      @Override
      public <Q, A> ClientCall<Q, A> interceptCall(
          MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
        requests.incrementAndGet();
        return new ForwardingClientCall.SimpleForwardingClientCall<>(
            next.newCall(method, options)) {
          @Override
          @SuppressWarnings("unchecked") // A message's builder builds the same type.
          public void sendMessage(Q message) {
            super.sendMessage(
                message instanceof ReadDirectoryRequest list && !knowsContent
                    ? (Q) list.toBuilder().clearSmallFileBytes().build()
                    : message);
          }
        };
      }
    };
  }

  private static Map<String, String> readThrough(String volume, ClientInterceptor interceptor)
      throws IOException {
    Channel channel = ClientInterceptors.intercept(node.client.channel(), interceptor);
    try (FileSession session = FileSession.open(channel, volume + "@now", "test")) {
      return describe(new TreeWalk(SessionTree.root(session, true)), Set.of());
    }
  }

  private static void write(TreeSource files, Place place, String name) throws IOException {
    switch (place) {
      case TAR -> {
        try (OutputStream out =
            new BufferedOutputStream(Files.newOutputStream(directory.resolve(name + ".tar")))) {
          var _ = TreeCopy.run(files, new TarWriter(out, _ -> {}));
        }
      }
      case DIRECTORY -> {
        try (DirectoryWriter target = localWriter(name)) {
          var _ = TreeCopy.run(files, target);
        }
      }
      default -> node.fill(name, files);
    }
  }

  private static DirectoryWriter localWriter(String name) {
    return new DirectoryWriter(
        directory.resolve(name),
        Keeps.EVERYTHING,
        PathCalls.LOCAL,
        (path, reason) -> {
          throw new AssertionError(path + ": " + reason);
        });
  }

  private static TreeSource open(Place place, String name, Closer closer) throws IOException {
    return closer.register(
        switch (place) {
          case VOLUME, SNAPSHOT -> {
            FileSession session =
                FileSession.openForReading(
                    node.client, name + (place == Place.SNAPSHOT ? "@saved" : ""), "test", false);
            closer.register(session::close);
            yield new TreeWalk(SessionTree.root(session, true));
          }
          case BACKUP -> new TreeWalk(backup(repositoryOf(name), name, closer).root(true));
          case TAR ->
              new TarReader(
                  closer.register(Files.newInputStream(directory.resolve(name + ".tar"))), 0);
          case DIRECTORY -> new TreeWalk(LocalFile.named(directory.resolve(name)));
        });
  }

  private static Storage repositoryOf(String name) {
    return new DirectoryStorage(directory.resolve(name + ".repo"));
  }

  private static BackupFiles.Tree backup(Storage storage, String name, Closer closer) {
    Repository repository =
        Repository.open(
            storage, new Repository.Options(null, new RateLimit(0), Duration.ZERO, new Silent()));
    BackupFiles files = new BackupFiles(repository);
    closer.register(files::close);
    BackupSummary backup = repository.backups().getBackups(0);
    return closer.register(files.open(backup, name));
  }

  /** Adds the bytes of all reads to a sum. */
  private static Storage metered(Storage storage, AtomicLong sum) {
    return Reflection.newProxy(
        Storage.class,
        (_, method, arguments) -> {
          Object result = method.invoke(storage, arguments);
          sum.addAndGet(result instanceof byte[] bytes ? bytes.length : 0);
          return result;
        });
  }

  /** What the manual says that a copy by way of these places keeps, by path. */
  private static Map<String, String> describe(TreeSource source, Set<Place> way)
      throws IOException {
    boolean isLocal = way.contains(Place.DIRECTORY);
    Map<String, String> files = new TreeMap<>();
    Map<String, TreeSet<String>> names = new HashMap<>();
    TreeTarget describing =
        new TreeTarget() {
          @Override
          public long add(TreeEntry entry) throws IOException {
            int type = entry.type();
            if ((type == Modes.SOCKET && way.contains(Place.TAR))
                || (isLocal
                    && !Set.of(Modes.REGULAR, Modes.DIRECTORY, Modes.SYMBOLIC_LINK)
                        .contains(type))) {
              return LEFT_OUT;
            }
            String first = entry.hardLink().isEmpty() ? entry.path() : entry.hardLink();
            files.put(
                entry.path(),
                entry.hardLink().isEmpty()
                    ? describe(entry.file(), isLocal)
                    : requireNonNull(files.get(first)));
            names.computeIfAbsent(first, _ -> new TreeSet<>()).add(entry.path());
            return 0;
          }

          @Override
          public void finish() {
            for (TreeSet<String> same : names.values()) {
              same.forEach(path -> files.merge(path, isLocal ? "" : same.first(), String::concat));
            }
          }
        };
    var _ = TreeCopy.run(source, describing);
    return files;
  }

  private static String describe(TreeFile file, boolean isLocal) throws IOException {
    Attributes found = file.attributes();
    boolean hasOwner = IS_ROOT || !isLocal;
    List<Object> line =
        new ArrayList<>(
            List.of(
                Integer.toOctalString(found.getMode() & (hasOwner ? ~0 : ~06077)),
                hasOwner ? found.getUid() + ":" + found.getGid() : "",
                found.getModifyTimeNanos(),
                found.getDevice(),
                found.getSymlinkTarget().toString(ISO_8859_1),
                isLocal ? "" : file.xattrs().toString()));
    if (Modes.isRegular(found)) {
      byte[] bytes = new byte[(int) found.getSizeBytes()];
      line.add(isLocal ? "" : file.data());
      line.add(file.copyTo((offset, piece) -> piece.copyTo(bytes, (int) offset)));
      line.add(Hashing.sha256().hashBytes(bytes));
    }
    return line.toString();
  }

  /** How many names each file has that has several. */
  private static List<Integer> linkedNames(Path root) throws IOException {
    Multiset<Object> files = HashMultiset.create();
    try (Stream<Path> paths = Files.walk(root)) {
      for (Path path : paths.toList()) {
        files.add(Files.getAttribute(path, "unix:ino", NOFOLLOW_LINKS));
      }
    }
    return several(files);
  }

  private static List<Integer> linkedNames(ModelFile root) {
    Multiset<Object> files = HashMultiset.create();
    for (ModelFile file : Traverser.forTree(ModelFile::children).breadthFirst(root)) {
      if (file.attributes().getLinks() > 1) {
        files.add(file.attributes().getInode());
      }
    }
    return several(files);
  }

  private static List<Integer> several(Multiset<Object> files) {
    return files.elementSet().stream()
        .map(files::count)
        .filter(count -> count > 1)
        .sorted()
        .toList();
  }

  private static final class Silent implements Progress {
    @Override
    public void expect(long bytes) {}

    @Override
    public void advance(long bytes) {}

    @Override
    public void note(String text) {}
  }
}
