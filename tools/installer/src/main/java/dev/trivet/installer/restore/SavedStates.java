package dev.trivet.installer.restore;

import com.google.common.collect.Comparators;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.installer.deployment.SwarmSession;
import dev.trivet.proto.definitions.SavedSwarm;
import dev.trivet.proto.log.VolumeRecord;
import java.time.Clock;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Finds the snapshot, the backup or the state in the trash that a user asks for, and reads it. */
public final class SavedStates {
  /**
   * What a state must have.
   *
   * @param stack empty unless a whole stack is wanted, whose saved services then decide the volumes
   * @param volumes those that are in use now
   * @param paths of the one volume; empty for whole volumes
   * @param allowsMixture whether the user has chosen each volume, so that their instants may differ
   */
  public record Scope(
      String stack, List<String> volumes, List<String> paths, boolean allowsMixture) {}

  private final SwarmSession session;
  private final TrivetClient client;
  private final @Nullable Backups backups;
  private final SnapshotFiles files;
  private final Clock clock;

  /** Without a repository, a time chooses among the snapshots only. */
  public SavedStates(
      SwarmSession session,
      TrivetClient client,
      @Nullable Backups backups,
      SnapshotFiles files,
      Clock clock) {
    this.session = session;
    this.client = client;
    this.backups = backups;
    this.files = files;
    this.clock = clock;
  }

  public Clock clock() {
    return clock;
  }

  /** Says which state it has chosen. */
  public SavedState find(Source source, Scope scope) {
    SavedState state =
        switch (source.kind()) {
          case PRESENT ->
              new SavedState(Source.Kind.PRESENT, "", clock.instant(), scope.volumes(), null);
          case SNAPSHOT, EITHER -> snapshotOrBackup(source, scope);
          case BACKUP -> backup(source.text(), scope);
          case TRASH -> trash(scope);
        };
    if (state.kind() == Source.Kind.SNAPSHOT && !scope.paths().isEmpty()) {
      files.require(state.volumes().getFirst() + "@" + state.name(), scope.paths());
    }
    session
        .progress()
        .say(
            "use %s, as of %s"
                .formatted(state.describe(), state.time().truncatedTo(ChronoUnit.SECONDS)));
    return state;
  }

  private SavedState snapshotOrBackup(Source source, Scope scope) {
    SnapshotChoice choice =
        SnapshotChoice.read(session.manager(), client.volumes(), scope.stack(), scope.volumes());
    Optional<Instant> limit =
        choice.isName(source.text()) ? Optional.empty() : Times.limitOf(source.text(), clock);
    if (limit.isEmpty()) {
      return choice.named(source.text(), scope.allowsMixture());
    }
    Optional<SavedState> snapshot = choice.newest(limit.get());
    boolean searchesBackups = source.kind() == Source.Kind.EITHER && backups != null;
    if (searchesBackups
        && backups()
            .hasAny(
                snapshot.map(SavedState::time).orElse(Instant.MIN),
                limit.get(),
                content -> neededIn(content, scope))) {
      return backup(source.text(), scope);
    }
    return snapshot.orElseThrow(() ->
        ErrorCode.SNAPSHOT_NOT_FOUND.exception(
            "there is no %s%s that has %s"
                .formatted(
                    searchesBackups ? "snapshot or backup" : "snapshot",
                    Times.describe(limit.get()),
                    scope.stack().isEmpty()
                        ? describe(scope)
                        : "all volumes of " + scope.stack() + " at one instant")));
  }

  private static String describe(Scope scope) {
    return scope.stack().isEmpty()
        ? String.join(" and ", scope.volumes())
        : "complete state of " + scope.stack();
  }

  private SavedState backup(String text, Scope scope) {
    Backups.Content content =
        scope.paths().isEmpty()
            ? backups().choose(text, describe(scope), each -> neededIn(each, scope))
            : backups().chooseWithPaths(text, scope.volumes().getFirst(), scope.paths());
    return new SavedState(
        Source.Kind.BACKUP,
        content.id(),
        content.time(),
        neededIn(content, scope),
        servicesIn(content, scope.stack()));
  }

  private static @Nullable SavedSwarm servicesIn(Backups.Content content, String stack) {
    SavedSwarm services = SwarmDefinitions.only(content.swarm(), stack);
    return stack.isEmpty() || services.getServicesCount() == 0 ? null : services;
  }

  /** A stack is complete without the volumes that its backups leave out. */
  private static List<String> neededIn(Backups.Content content, Scope scope) {
    if (scope.stack().isEmpty()) {
      return scope.volumes();
    }
    SavedSwarm services = servicesIn(content, scope.stack());
    List<String> mounted =
        services == null
            ? scope.volumes()
            : SwarmDefinitions.volumesOf(services, content.volumeBytes().keySet());
    return mounted.stream().filter(volume -> !content.leftOut().contains(volume)).toList();
  }

  private SavedState trash(Scope scope) {
    List<StackRecord> records =
        scope.stack().isEmpty()
            ? List.of()
            : StackRecord.list(session.manager(), StackRecord.Kind.UNDO, scope.stack());
    Optional<StackRecord> record =
        records.stream().filter(this::isLastInTrash).max(Comparator.comparing(StackRecord::name));
    List<String> volumes =
        record.map(each -> List.copyOf(each.volumes().keySet())).orElse(scope.volumes());
    Instant oldest = Instant.MAX;
    for (String name : volumes) {
      VolumeRecord removed =
          new VolumeReplacement(client.volumes(), name)
              .lastInTrash()
              .orElseThrow(() ->
                  ErrorCode.VOLUME_NOT_FOUND.exception(
                      "the trash has no earlier state of %s; see 'trivet volume ls --trash'%s"
                          .formatted(
                              name,
                              volumes.size() > 1
                                  ? ", or choose the other volumes with --volume"
                                  : "")));
      Instant time = Instant.ofEpochMilli(removed.getRemovedMillis());
      session
          .progress()
          .say("the trash has %s as of %s".formatted(name, time.truncatedTo(ChronoUnit.SECONDS)));
      oldest = Comparators.min(oldest, time);
    }
    return new SavedState(
        Source.Kind.TRASH,
        record.map(StackRecord::name).orElse(""),
        oldest,
        volumes,
        record.map(StackRecord::services).orElse(null));
  }

  /** Whether the states that a restore has replaced are those that the trash would give back. */
  boolean isLastInTrash(StackRecord undo) {
    return !undo.volumes().isEmpty()
        && undo.volumes().entrySet().stream()
            .allMatch(each ->
                new VolumeReplacement(client.volumes(), each.getKey())
                    .wasReplacedLast(each.getValue(), undo.name()));
  }

  /** The services of a state that {@link #find} has returned with services before. */
  SavedSwarm servicesOf(Source.Kind kind, String name, String stack) {
    if (kind == Source.Kind.BACKUP) {
      return SwarmDefinitions.only(contentOf(name).swarm(), stack);
    }
    return StackRecord.find(
            session.manager(),
            kind == Source.Kind.TRASH ? StackRecord.Kind.UNDO : StackRecord.Kind.SNAPSHOT,
            stack,
            name)
        .orElseThrow(() ->
            ErrorCode.CHECK_FAILED.exception(
                "the saved services of " + stack + " have been deleted meanwhile"))
        .services();
  }

  /** What a backup with this full ID holds. */
  public Backups.Content contentOf(String id) {
    return backups().choose(id, "data", _ -> List.of());
  }

  /** Restores a backup's volume under a new name. */
  public void fetch(SavedState backup, String volume, String newName) {
    session
        .progress()
        .change(
            "fetch %s as %s".formatted(volume, newName),
            () -> backups().restoreVolume(client, backup.name(), volume, newName));
  }

  /** Copies paths of the one volume of a snapshot or a backup. */
  public void restorePaths(SavedState state, List<String> paths, String target) {
    String volume = state.volumes().getFirst();
    if (state.kind() == Source.Kind.BACKUP) {
      backups().restorePaths(client, state.name(), volume, paths, target);
    } else {
      files.restore(volume + "@" + state.name(), paths, target);
    }
  }

  private Backups backups() {
    if (backups == null) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "give the repository with --repo, because 'trivet swarm backup' has set up none");
    }
    return backups;
  }
}
