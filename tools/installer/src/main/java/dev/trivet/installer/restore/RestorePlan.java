package dev.trivet.installer.restore;

import dev.trivet.client.TrivetClient;
import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.SwarmApi;
import dev.trivet.errors.ErrorCode;
import dev.trivet.installer.deployment.Steps;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.proto.log.VolumeRecord;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The part of a {@link ServiceRestore} that changes nothing: it chooses the state, checks it, and
 * shows what the restore will do.
 *
 * @param existing the cluster's volumes
 */
record RestorePlan(
    SwarmApi swarm,
    TrivetClient client,
    Steps progress,
    SavedStates states,
    ServiceRestore.Request request,
    Selection target,
    Set<String> existing) {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuuMMdd-HHmmss").withZone(ZoneOffset.UTC);
  private static final int LISTED_BUCKETS = 10;

  /** A snapshot or some paths change the volume itself, which so keeps its snapshots. */
  boolean isInPlace(SavedState state) {
    return state.kind() == Source.Kind.SNAPSHOT || !target.paths().isEmpty();
  }

  /** What tells this restore from another. The same one may be finished without --keep-stopped. */
  String signature() {
    return List.of(
            request.target(),
            request.volumes(),
            request.paths(),
            request.source().kind(),
            request.source().text(),
            request.keepsServices())
        .toString();
  }

  SavedState findState() {
    SavedState state =
        states.find(
            request.source(),
            new SavedStates.Scope(
                target.stack(), target.volumes(), target.paths(), !request.volumes().isEmpty()));
    if (request.keepsServices()) {
      state =
          new SavedState(
              state.kind(),
              state.name(),
              state.time(),
              state.volumes().stream().filter(target.volumes()::contains).toList(),
              null);
    }
    if (state.volumes().isEmpty()) {
      throw ErrorCode.VOLUME_NOT_FOUND.exception(
          "%s has no volume of %s".formatted(state.describe(), request.target()));
    }
    return state;
  }

  /**
   * Checks and shows what will change, and returns all that a second run could not find out any
   * more.
   */
  Json check(SavedState state, @Nullable StackReplacement stack) {
    Json checkpoint =
        Json.object()
            .put("request", signature())
            .put("time", TIME.format(states.clock().instant()))
            .put("kind", state.kind())
            .put("name", state.name())
            .put("source", state.describe())
            .put("taken_millis", state.time().toEpochMilli())
            .put("has_services", stack != null);
    for (String name : state.volumes()) {
      VolumeReplacement volume = new VolumeReplacement(client.volumes(), name);
      Optional<VolumeRecord> present =
          isInPlace(state) ? Optional.of(volume.requirePresent()) : volume.present();
      Json entry =
          checkpoint.child("volumes", name).put("id", present.map(VolumeRecord::getId).orElse(0L));
      if (state.kind() == Source.Kind.TRASH) {
        entry.put("trash_id", volume.lastInTrash().map(VolumeRecord::getId).orElse(0L));
      }
      int snapshots = present.map(each -> each.getSnapshots().getCount()).orElse(0);
      if (!isInPlace(state) && snapshots > 0) {
        progress.say("the %d snapshots of %s go to the trash with it".formatted(snapshots, name));
      }
      checkpoint.put("is_live", !target.paths().isEmpty() && present.orElseThrow().getShared());
    }
    if (stack != null) {
      StackChanges changes = stack.changes();
      stack.check(changes);
      progress.say(changes.describe().isEmpty() ? "no service changes" : "these services change:");
      changes.describe().forEach(line -> progress.say("  " + line));
      checkpoint.put(
          "completed",
          target.users().stream()
              .filter(user ->
                  changes.differs(user.name()) && ServiceSuspension.hasCompleted(swarm, user))
              .map(Service::name)
              .toList());
    } else if (!target.stack().isEmpty() && !request.keepsServices() && !request.keepsStopped()) {
      requireSameServices(state);
    }
    if (!target.stack().isEmpty()) {
      progress.say("not taken back: " + String.join(", ", omissions(state, stack)));
    }
    return checkpoint;
  }

  private void requireSameServices(SavedState state) {
    List<String> changed =
        Selection.ofStack(target.users(), target.stack()).stream()
            .filter(
                service -> StackChanges.mayHaveChanged(service, swarm.tasks(service), state.time()))
            .map(Service::name)
            .toList();
    if (!changed.isEmpty()) {
      throw ErrorCode.CHECK_FAILED.exception(
          "%s has no services, and %s may have changed since; add --data-only to run the present services on its data, or --keep-stopped to deploy the earlier ones yourself"
              .formatted(state.describe(), String.join(", ", changed)));
    }
  }

  private List<String> omissions(SavedState state, @Nullable StackReplacement stack) {
    List<String> left =
        new ArrayList<>(
            StackChanges.dataLeft(
                Selection.ofStack(target.users(), target.stack()).stream()
                    .map(Service::spec)
                    .toList(),
                state.volumes(),
                existing));
    if (stack == null) {
      left.add("the services' settings");
    } else {
      stack.changedConfigs().forEach(name -> left.add("the config " + name));
    }
    List<BucketRecord> buckets = client.blobs().buckets();
    buckets.stream()
        .limit(LISTED_BUCKETS)
        .forEach(bucket -> left.add("the bucket " + bucket.getName()));
    left.add(
        (buckets.size() > LISTED_BUCKETS ? "all other buckets, " : "")
            + "keys, and whatever is outside the cluster");
    return left;
  }
}
