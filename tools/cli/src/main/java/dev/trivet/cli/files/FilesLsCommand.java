package dev.trivet.cli.files;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.util.Objects.requireNonNull;

import dev.trivet.cli.options.Connection;
import dev.trivet.cli.output.Output;
import dev.trivet.cli.output.Table;
import dev.trivet.client.ByteSize;
import dev.trivet.nio.internal.vfs.NameCodec;
import dev.trivet.posix.Modes;
import dev.trivet.proto.cli.VolumeFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "ls",
    description = "List a directory or a file. The volume may be mounted.",
    footer = {
      "-o value prints the paths.",
      "Example: trivet volume files ls data@before-upgrade:/config"
    })
final class FilesLsCommand implements Callable<Integer> {
  private static final int PAGE_ROWS = 1000;

  @Mixin private final Connection connection = new Connection();
  @Mixin private final Output output = new Output();

  @Parameters(paramLabel = "VOLUME[@SNAPSHOT][:PATH]", description = "What to list.")
  private String argument = "";

  @Option(
      names = {"-r", "-R", "--recursive"},
      description = "List subdirectories too.")
  private boolean isRecursive;

  private final Table table = new Table("TYPE", "MODE", "OWNER", "SIZE", "MODIFIED", "PATH");
  private long rows;

  @Override
  public Integer call() throws IOException {
    FileAddress address = FileAddress.parse(argument);
    OpenVolumes.use(
        connection,
        volumes -> {
          Path start = volumes.forReading(address);
          list(address.path().endsWith("/") ? start.toRealPath() : start);
        });
    if (!output.isJson() && !output.isValue()) {
      table.flush(output);
    }
    return 0;
  }

  private void list(Path start) throws IOException {
    try (Stream<Path> paths = Files.walk(start, isRecursive ? Integer.MAX_VALUE : 1)) {
      for (Iterator<Path> each = paths.iterator(); each.hasNext(); ) {
        Path path = each.next();
        VolumeFile file = describe(path);
        if (!path.equals(start) || !file.getType().equals("directory")) {
          output.show(() -> file, () -> List.of(file.getPath()), () -> addRow(file));
        }
      }
    } catch (UncheckedIOException e) {
      throw requireNonNull(e.getCause());
    }
  }

  private static VolumeFile describe(Path path) throws IOException {
    Map<String, Object> all = Files.readAttributes(path, "unix:*", NOFOLLOW_LINKS);
    int mode = (Integer) requireNonNull(all.get("mode"));
    String type =
        switch (mode & Modes.TYPE_BITS) {
          case Modes.REGULAR -> "file";
          case Modes.DIRECTORY -> "directory";
          case Modes.SYMBOLIC_LINK -> "link";
          default -> "other";
        };
    return VolumeFile.newBuilder()
        .setPath(FileNames.asText(path.toString()))
        .setType(type)
        .setMode("%04o".formatted(mode & Modes.PERMISSION_BITS))
        .setUid((Integer) requireNonNull(all.get("uid")))
        .setGid((Integer) requireNonNull(all.get("gid")))
        .setSizeBytes((Long) requireNonNull(all.get("size")))
        .setModifiedMillis(((FileTime) requireNonNull(all.get("lastModifiedTime"))).toMillis())
        .setLinkTarget(
            type.equals("link") ? FileNames.asText(NameCodec.decode(Links.read(path))) : "")
        .build();
  }

  private void addRow(VolumeFile file) {
    String name =
        file.getPath() + (file.getLinkTarget().isEmpty() ? "" : " -> " + file.getLinkTarget());
    table.row(
        file.getType(),
        file.getMode(),
        Integer.toUnsignedString(file.getUid()) + ":" + Integer.toUnsignedString(file.getGid()),
        ByteSize.format(file.getSizeBytes()),
        Instant.ofEpochSecond(Math.floorDiv(file.getModifiedMillis(), 1000)),
        FileNames.printable(name));
    if (++rows % PAGE_ROWS == 0) {
      table.flush(output);
    }
  }
}
