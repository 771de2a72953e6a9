package dev.trivet.state.auth;

import com.google.common.collect.Iterables;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.proto.log.SetBucketOwner;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.objects.BucketCommands;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.state.volumes.Trash;
import dev.trivet.state.volumes.VolumeCommands;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.store.Rows;
import java.util.function.Predicate;

/** Keeps a new user from inheriting the volumes and buckets of a former one with its name. */
final class Owners {
  private Owners() {}

  /** Gives root what these users own, also in the trash. */
  static void passToRoot(EntryContext context, Predicate<String> isFormerUser) {
    Rows rows = context.rows();
    Predicate<String> passes = owner -> !owner.isEmpty() && isFormerUser.test(owner);
    for (VolumeRecord volume : Iterables.concat(VolumeQueries.volumes(rows), Trash.volumes(rows))) {
      if (passes.test(volume.getOwner())) {
        VolumeCommands.setOwner(context, volume, AccessRules.ROOT);
      }
    }
    for (BucketRecord bucket :
        ObjectQueries.buckets(rows, "", each -> passes.test(each.getOwner()), Integer.MAX_VALUE)) {
      BucketCommands.setOwner(
          context,
          SetBucketOwner.newBuilder()
              .setBucket(bucket.getName())
              .setOwner(AccessRules.ROOT)
              .build());
    }
  }
}
