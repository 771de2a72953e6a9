package dev.trivet.nio;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardCopyOption.COPY_ATTRIBUTES;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;
import static java.util.Objects.requireNonNull;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.CopyOption;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Random calls below a directory. The same seed makes the same calls while the results agree. */
final class FileProgram implements AutoCloseable {
  private static final List<String> NAMES = List.of("a", "b", "c", "d");
  private static final List<Integer> SIZES = List.of(1, 10, 100, 5000, 40_000, 400_000);

  private final Random random;
  private final Path root;
  private final List<FileChannel> channels = new ArrayList<>();
  private final List<FileLock> locks = new ArrayList<>();
  private final List<Object> arguments = new ArrayList<>();
  private final Map<String, Callable<?>> calls = new LinkedHashMap<>();

  FileProgram(long seed, Path root) throws IOException {
    this.random = new Random(seed * 0x9e3779b97f4a7c15L);
    this.root = root.toRealPath();
    Files.createDirectory(root.resolve("a"));
    channels.add(FileChannel.open(root.resolve("b"), CREATE, READ, WRITE));
    locks.add(channels.getFirst().lock(0, 1, false));
    addNameCalls();
    addAttributeCalls();
    addChannelCalls();
  }

  Set<String> callNames() {
    return calls.keySet();
  }

  /** The outcome is the result, or the class of the exception. */
  record Step(String call, String arguments, boolean hasFailed, String outcome) {}

  Step step() {
    String name = pick(List.copyOf(calls.keySet()));
    arguments.clear();
    try {
      Object result = requireNonNull(calls.get(name)).call();
      return new Step(name, arguments.toString(), false, show(result));
    } catch (Exception e) {
      return new Step(name, arguments.toString(), true, e.getClass().getName());
    }
  }

  @SuppressWarnings("DistinctVarargsChecker") // Each path() is another one.
  private void addNameCalls() {
    calls.put("createFile", () -> Files.createFile(path()));
    calls.put("createDirectory", () -> Files.createDirectory(path()));
    calls.put("createDirectories", () -> Files.createDirectories(path()));
    // No target has "..", so no link leads out of the local directory.
    calls.put(
        "createSymbolicLink",
        () ->
            Files.createSymbolicLink(
                path(), random.nextBoolean() ? path() : root.relativize(path())));
    calls.put("createLink", () -> Files.createLink(path(), path()));
    calls.put("readSymbolicLink", () -> Files.readSymbolicLink(path()));
    calls.put("deleteIfExists", () -> Files.deleteIfExists(path()));
    action("delete", () -> Files.delete(path()));
    calls.put(
        "move",
        () ->
            Files.move(
                path(), path(), some(CopyOption[]::new, List.of(REPLACE_EXISTING, ATOMIC_MOVE))));
    calls.put(
        "copy",
        () ->
            Files.copy(
                path(),
                path(),
                some(
                    CopyOption[]::new,
                    List.of(REPLACE_EXISTING, COPY_ATTRIBUTES, NOFOLLOW_LINKS))));
    calls.put("write", () -> Files.write(path(), bytes().array()));
    calls.put("append", () -> Files.write(path(), bytes().array(), CREATE, APPEND));
    calls.put("readAllBytes", () -> Arrays.hashCode(Files.readAllBytes(path())));
    calls.put("toRealPath", () -> path().resolve(pick(List.of("", ".", "../a"))).toRealPath());
    calls.put("isSameFile", () -> Files.isSameFile(path(), path()));
    calls.put(
        "list",
        () -> {
          try (Stream<Path> entries = Files.list(path())) {
            return entries.sorted().toList();
          }
        });
  }

  private void addAttributeCalls() {
    calls.put("exists", () -> Files.exists(path(), links()));
    calls.put("notExists", () -> Files.notExists(path(), links()));
    calls.put("readAttributes", () -> describe(path(), links()));
    calls.put(
        "setPermissions",
        () ->
            Files.getPosixFilePermissions(
                    Files.setAttribute(path(), "unix:mode", 0700 | random.nextInt(64)))
                .stream()
                .sorted()
                .toList());
    calls.put(
        "setTime",
        () ->
            Files.getLastModifiedTime(
                Files.setLastModifiedTime(path(), FileTime.fromMillis(random.nextLong(1L << 40)))));
  }

  private void addChannelCalls() {
    calls.put(
        "open",
        () ->
            open(
                some(
                    OpenOption[]::new,
                    List.of(
                        READ,
                        WRITE,
                        WRITE,
                        APPEND,
                        CREATE,
                        CREATE_NEW,
                        TRUNCATE_EXISTING,
                        DELETE_ON_CLOSE,
                        NOFOLLOW_LINKS))));
    calls.put("openForUpdate", () -> open(CREATE, READ, WRITE));
    action("close", () -> pick(channels).close());
    action("force", () -> channel().force(true));
    calls.put("size", () -> channel().size());
    calls.put("position", () -> channel().position());
    calls.put("seek", () -> channel().position(offset()).position());
    calls.put("truncate", () -> channel().truncate(offset()).position());
    calls.put("channelWrite", () -> channel().write(bytes()));
    calls.put("writeAt", () -> channel().write(bytes(), offset()));
    calls.put("gather", () -> channel().write(new ByteBuffer[] {bytes(), bytes()}));
    calls.put(
        "channelRead",
        () -> {
          ByteBuffer target = bytes();
          return List.of(channel().read(target), target.flip().hashCode());
        });
    calls.put(
        "readAt",
        () -> {
          ByteBuffer target = bytes();
          return List.of(channel().read(target, offset()), target.flip().hashCode());
        });
    calls.put(
        "scatter",
        () -> {
          ByteBuffer[] targets = {bytes(), bytes()};
          return List.of(
              channel().read(targets), targets[0].flip().hashCode(), targets[1].flip().hashCode());
        });
    calls.put(
        "transferTo",
        () -> {
          ByteArrayOutputStream out = new ByteArrayOutputStream();
          return List.of(
              channel().transferTo(offset(), offset(), Channels.newChannel(out)),
              Arrays.hashCode(out.toByteArray()));
        });
    calls.put(
        "transferFrom",
        () ->
            channel()
                .transferFrom(
                    Channels.newChannel(new ByteArrayInputStream(bytes().array())),
                    offset(),
                    offset()));
    calls.put(
        "tryLock",
        () ->
            locks.add(requireNonNull(channel().tryLock(offset(), offset(), random.nextBoolean()))));
    calls.put("isValid", () -> pick(locks).isValid());
    action("release", () -> pick(locks).release());
  }

  private interface Action {
    void run() throws IOException;
  }

  private void action(String name, Action action) {
    calls.put(
        name,
        () -> {
          action.run();
          return "done";
        });
  }

  private boolean open(OpenOption... options) throws IOException {
    Path path = path();
    Set<OpenOption> chosen = new HashSet<>(List.of(options));
    if (chosen.contains(CREATE_NEW)) {
      // A reader should ignore this option, but it makes the JDK ignore NOFOLLOW_LINKS too.
      chosen.add(WRITE);
    }
    FileChannel channel = FileChannel.open(path, chosen);
    if (!Files.isDirectory(path)) {
      return channels.add(channel);
    }
    // The size of a directory depends on the file system.
    channel.close();
    return false;
  }

  /** The names, types and content of everything below a directory. */
  static List<String> tree(Path root) throws IOException {
    List<String> lines = new ArrayList<>();
    try (Stream<Path> paths = Files.walk(root)) {
      for (Path path : paths.sorted().toList()) {
        int content =
            Files.isRegularFile(path, NOFOLLOW_LINKS)
                ? Arrays.hashCode(Files.readAllBytes(path))
                : 0;
        lines.add(root.relativize(path) + " " + describe(path, NOFOLLOW_LINKS) + " " + content);
      }
    }
    return lines;
  }

  private static String describe(Path path, LinkOption... options) throws IOException {
    BasicFileAttributes file = Files.readAttributes(path, BasicFileAttributes.class, options);
    String names = file.isRegularFile() ? "unix:size,nlink" : "isDirectory,isSymbolicLink,isOther";
    return new TreeMap<>(Files.readAttributes(path, names, options)).toString();
  }

  private String show(@Nullable Object value) {
    return String.valueOf(value).replace(root.toString(), "ROOT");
  }

  private Path path() {
    Path path = root.resolve(pick(NAMES));
    while (random.nextInt(4) == 0) {
      path = path.resolve(pick(NAMES));
    }
    return noted(path);
  }

  private FileChannel channel() {
    return channels.get(noted(Math.max(0, channels.size() - 1 - random.nextInt(3))));
  }

  private long offset() {
    return noted(random.nextInt(40) == 0 ? -1 : random.nextInt(pick(SIZES)));
  }

  private ByteBuffer bytes() {
    byte[] bytes = new byte[noted(random.nextInt(pick(SIZES)))];
    random.nextBytes(bytes);
    return ByteBuffer.wrap(bytes);
  }

  private LinkOption[] links() {
    return some(LinkOption[]::new, List.of(NOFOLLOW_LINKS));
  }

  private <T> T[] some(IntFunction<T[]> array, List<T> all) {
    return noted(all.stream().filter(_ -> random.nextInt(3) == 0).toList()).toArray(array);
  }

  private <T> T pick(List<T> all) {
    return all.get(random.nextInt(all.size()));
  }

  private <T> T noted(T argument) {
    arguments.add(show(argument));
    return argument;
  }

  @Override
  public void close() throws IOException {
    for (FileChannel channel : channels) {
      channel.close();
    }
  }
}
