package dev.trivet.cli.volume;

import dev.trivet.cli.files.FilesCommand;
import dev.trivet.cli.options.Connection;
import dev.trivet.cli.options.Quantities;
import dev.trivet.cli.output.CommandFailure;
import dev.trivet.cli.output.Output;
import dev.trivet.client.Durabilities;
import dev.trivet.client.TrivetClient;
import dev.trivet.client.internal.input.SharingModes;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.api.CreateVolumeRequest;
import dev.trivet.proto.api.DeleteVolumeResponse;
import dev.trivet.proto.api.ListVolumesResponse;
import dev.trivet.proto.files.RootDirectory;
import dev.trivet.proto.log.Durability;
import dev.trivet.proto.log.PurgeTrash;
import dev.trivet.proto.log.Sharing;
import dev.trivet.proto.log.UndeleteVolume;
import dev.trivet.proto.log.UpdateVolume;
import dev.trivet.proto.log.VolumeRecord;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "volume",
    description = "Manage volumes: replicated file systems that can be mounted.",
    subcommands = {
      FilesCommand.class,
      VolumeSnapshotCommand.class,
      VolumeCloneCommand.class,
      VolumeRollbackCommand.class,
      VolumeExportCommand.class,
      VolumeImportCommand.class,
      VolumeManifestsCommand.class,
      VolumeCloseJournalCommand.class
    })
public final class VolumeCommand {
  @Command(
      name = "create",
      description = "Create an empty volume.",
      footer = "Example: trivet volume create data --quota 10g")
  void create(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(paramLabel = "NAME", description = "The volume.") String name,
      @Option(
              names = "--quota",
              paramLabel = "SIZE",
              defaultValue = "0",
              description =
                  "Maximum total size of its files, such as 500m or 10g; 0 means no limit"
                      + " (default: ${DEFAULT-VALUE}).")
          String quota,
      @Option(
              names = "--durability",
              paramLabel = "fsync|close",
              description =
                  "When changes become durable. fsync (the default): at fsync, or shortly after the"
                      + " call, as on a local disk. close: before each call or close returns; slower.")
          @Nullable String durability,
      @Option(
              names = "--shared",
              description =
                  "Allow several mounts at once. Not for databases; see the manual for its guarantees.")
          @Nullable Boolean isShared,
      @Option(
              names = "--sharing",
              paramLabel = "strict|delegated",
              description =
                  "Implies --shared. strict (the default): the cluster decides every change. delegated: a mount"
                      + " changes the files that only it uses as on an exclusive volume; faster.")
          @Nullable String sharing,
      @Option(names = "--backup", description = "With =false, backups leave it out.")
          @Nullable Boolean isBackedUp,
      @Mixin RootDirectoryOptions rootOptions,
      @Mixin OwnerOption owner,
      @Option(names = "--if-absent", description = "Succeed if the volume already exists.")
          boolean ifAbsent) {
    long quotaBytes = Quantities.size("--quota", quota, output::hint);
    RootDirectory root = rootOptions.parse();
    Sharing mode = SharingModes.parse(sharing);
    Durability rule =
        durability == null ? Durability.DURABILITY_UNSPECIFIED : Durabilities.parse(durability);
    CreateVolumeRequest.Builder request =
        CreateVolumeRequest.newBuilder()
            .setName(name)
            .setQuotaBytes(quotaBytes)
            .setDurability(rule)
            .setShared(SharingModes.isShared(isShared, mode))
            .setSharing(mode)
            .setSkipsBackups(Boolean.FALSE.equals(isBackedUp))
            .setIfAbsent(ifAbsent);
    if (root != null) {
      request.setRoot(root);
    }
    VolumeOutput.print(owner.create(connection.client(), request.build()), output);
  }

  @Command(
      name = "ls",
      description = "List the volumes.",
      footer = "Example: trivet volume ls --trash")
  void list(
      @Mixin Connection connection,
      @Mixin Output output,
      @Option(names = "--trash", description = "List the removed volumes that can be restored.")
          boolean isTrash) {
    TrivetClient client = connection.client();
    var volumes = isTrash ? client.volumes().trash() : client.volumes().list();
    output.show(
        () -> ListVolumesResponse.newBuilder().addAllVolumes(volumes),
        () -> volumes.stream().map(VolumeRecord::getName).toList(),
        isTrash
            ? () -> VolumeOutput.printTrash(volumes, output)
            : () -> VolumeOutput.printTable(volumes, output));
  }

  @Command(
      name = "inspect",
      description = "Show a volume's size, quota and disk use, and where it is mounted.",
      footer = "Example: trivet volume inspect data")
  void inspect(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(paramLabel = "NAME", description = "The volume.") String name) {
    VolumeRecord volume = connection.client().volumes().get(name);
    output.show(
        () -> volume,
        () -> List.of(Long.toString(volume.getUsedBytes())),
        () -> VolumeOutput.printDetails(volume, output));
  }

  @Command(
      name = "update",
      description = "Change the options of a volume, also while it is mounted.",
      footer = "Example: trivet volume update data --quota 20g")
  void update(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(paramLabel = "NAME", description = "The volume.") String name,
      @Option(
              names = "--quota",
              paramLabel = "SIZE",
              description = "The new limit, such as 500m or 10g; 0 means no limit.")
          @Nullable String quota,
      @Option(
              names = "--snapshot-limit",
              paramLabel = "N",
              description =
                  "Its snapshots may hold N times its quota, at first 3; 0 means no limit.")
          @Nullable Integer snapshotLimit,
      @Option(
              names = "--owner",
              paramLabel = "USER",
              description = "The new owner, or '' for none. Needs the root role.")
          @Nullable String owner,
      @Option(
              names = "--durability",
              paramLabel = "fsync|close",
              description = "The new durability; see 'trivet volume create --help'.")
          @Nullable String durability,
      @Option(
              names = "--shared",
              description =
                  "Allow several mounts at once, or with =false only one. Applies to later mounts.")
          @Nullable Boolean isShared,
      @Option(
              names = "--sharing",
              paramLabel = "strict|delegated",
              description = "The new mode of a shared volume. Its mounts follow at once.")
          @Nullable String sharing,
      @Option(
              names = "--spares",
              description =
                  "Let further replicas of a swarm service wait for the volume; =false ends that.")
          @Nullable Boolean hasSpares,
      @Option(names = "--backup", description = "With =false, backups leave it out.")
          @Nullable Boolean isBackedUp,
      @Option(
              names = "--dismiss-conflict",
              description = "Clear the verdict's finding that two mounts wrote a mapped file.")
          boolean dismissesConflict) {
    if (snapshotLimit != null && snapshotLimit < 0) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--snapshot-limit must be at least 0, got " + snapshotLimit);
    }
    if (quota == null
        && snapshotLimit == null
        && owner == null
        && durability == null
        && isShared == null
        && sharing == null
        && hasSpares == null
        && isBackedUp == null
        && !dismissesConflict) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "nothing to change: give --quota, --snapshot-limit, --owner, --durability, --shared, --sharing, --spares, --backup or --dismiss-conflict");
    }
    UpdateVolume.Builder change =
        UpdateVolume.newBuilder().setName(name).setDismissConflict(dismissesConflict);
    change.setSharing(SharingModes.parse(sharing));
    if (quota != null) {
      change.setQuotaBytes(Quantities.size("--quota", quota, output::hint));
    }
    if (snapshotLimit != null) {
      change.setSnapshotLimit(snapshotLimit);
    }
    if (durability != null) {
      change.setDurability(Durabilities.parse(durability));
    }
    if (isShared != null) {
      change.setShared(isShared);
    }
    if (isBackedUp != null) {
      change.setSkipsBackups(!isBackedUp);
    }
    if (hasSpares != null) {
      change.setSpares(hasSpares);
    }
    if (owner != null) {
      change.setOwner(owner);
    }
    TrivetClient client = connection.client();
    var _ = client.cluster().requireSupported();
    VolumeRecord volume = client.volumes().update(change.build());
    VolumeOutput.print(volume, output);
    if (sharing != null && !volume.getShared()) {
      output.hint("The volume is not shared, so its mode has no effect until you add --shared.");
    }
  }

  @Command(
      name = "rm",
      description =
          "Remove a volume and its snapshots. It stays in the trash, by default for 24 hours.",
      footer = "Example: trivet volume rm data")
  void remove(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(paramLabel = "NAME", description = "The volume; it must not be mounted.")
          String name,
      @Option(
              names = "--purge",
              description =
                  "Destroy it at once. If no volume has this name, destroy the one in the trash that does.")
          boolean purge) {
    TrivetClient client = connection.client();
    if (purge && isOnlyInTrash(client, name)) {
      VolumeOutput.printPurged(client.volumes().purge(onlyOneNamed(client, name)), output);
      return;
    }
    DeleteVolumeResponse removed = client.volumes().delete(name, purge);
    output.done("deleted volume " + name);
    if (removed.hasTrashed() && !output.isJson() && !output.isValue()) {
      output.hint(
          "It stays in the trash until %s; 'trivet volume undelete %s' restores it."
              .formatted(Output.time(removed.getTrashed().getPurgeMillis()), name));
      output.hint(
          "The trash holds "
              + VolumeOutput.describe(removed.getTrash())
              + "; 'trivet volume purge --all' frees the space.");
    }
  }

  /** Names repeat in the trash, which also holds the states that 'swarm restore' has replaced. */
  private static PurgeTrash onlyOneNamed(TrivetClient client, String name) {
    List<VolumeRecord> named =
        client.volumes().trash().stream().filter(each -> each.getName().equals(name)).toList();
    if (named.isEmpty()) {
      throw ErrorCode.VOLUME_NOT_FOUND.exception("no such volume in the trash: " + name);
    }
    if (named.size() > 1) {
      throw new CommandFailure(
          ErrorCode.INVALID_ARGUMENT.exception(
              "the trash holds " + named.size() + " volumes with the name " + name),
          "run 'trivet volume purge %s' with --all, or with an --id from 'trivet volume ls --trash'"
              .formatted(name));
    }
    return PurgeTrash.newBuilder().setName(name).setId(named.getFirst().getId()).build();
  }

  private static boolean isOnlyInTrash(TrivetClient client, String name) {
    Predicate<VolumeRecord> isNamed = volume -> volume.getName().equals(name);
    return client.volumes().trash().stream().anyMatch(isNamed)
        && client.volumes().list().stream().noneMatch(isNamed);
  }

  @Command(
      name = "undelete",
      description = "Restore a volume from the trash.",
      footer = "Example: trivet volume undelete data --as data-old")
  void undelete(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(paramLabel = "NAME", description = "The volume.") String name,
      @Option(
              names = "--as",
              paramLabel = "NEW",
              defaultValue = "",
              description = "Restore it under this name.")
          String newName,
      @Option(
              names = "--id",
              paramLabel = "ID",
              defaultValue = "0",
              description =
                  "Which volume of this name, see 'volume ls --trash' (default: the one removed last).")
          long id) {
    VolumeOutput.print(
        connection
            .client()
            .volumes()
            .undelete(
                UndeleteVolume.newBuilder().setName(name).setNewName(newName).setId(id).build()),
        output);
  }

  @Command(
      name = "purge",
      description = "Destroy volumes in the trash. Other volumes are never touched.",
      footer = "Example: trivet volume purge --all")
  void purge(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(
              paramLabel = "NAME",
              arity = "0..1",
              defaultValue = "",
              description = "The removed volume.")
          String name,
      @Option(
              names = "--id",
              paramLabel = "ID",
              defaultValue = "0",
              description = "Which volume of this name, see 'volume ls --trash'.")
          long id,
      @Option(
              names = "--all",
              description =
                  "Every removed volume of this name, or without a name all that you may change.")
          boolean all) {
    if (all ? id != 0 : name.isEmpty()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "give NAME, NAME with --id or --all, or only --all");
    }
    TrivetClient client = connection.client();
    PurgeTrash request =
        all || id != 0
            ? PurgeTrash.newBuilder().setName(name).setId(id).setAll(name.isEmpty()).build()
            : onlyOneNamed(client, name);
    VolumeOutput.printPurged(client.volumes().purge(request), output);
  }
}
