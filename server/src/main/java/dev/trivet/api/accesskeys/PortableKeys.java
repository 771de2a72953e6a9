package dev.trivet.api.accesskeys;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.accesskeys.AccessKeyRecord;
import dev.trivet.proto.backup.BackupPart;
import dev.trivet.proto.backup.RestoreStep;
import dev.trivet.proto.backup.RowChunk;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.snapshot.SnapshotRow;
import dev.trivet.proto.snapshot.SnapshotRows;
import dev.trivet.store.Table;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * Carries imported access keys through a backup into a cluster with another secret file. In the
 * backup only the repository's encryption protects them. A restore encrypts them again before they
 * reach the log.
 */
public final class PortableKeys {
  private final UnaryOperator<AccessKeyRecord> portable;
  private final UnaryOperator<AccessKeyRecord> protect;

  public PortableKeys(SecretKeys secretKeys) {
    this.portable = secretKeys::portable;
    this.protect = secretKeys::protect;
  }

  /** Passes on the parts of one backup, with its imported keys made portable. */
  public Consumer<BackupPart> exportingTo(Consumer<BackupPart> target) {
    AtomicBoolean isInClusterSection = new AtomicBoolean();
    return part -> {
      if (part.hasSection()) {
        isInClusterSection.set(part.getSection().getKind() == Section.Kind.CLUSTER);
      }
      target.accept(part.hasChunk() && isInClusterSection.get() ? exported(part) : part);
    };
  }

  /** The step, with any imported keys in it under this node's secret file. */
  public RestoreStep restored(RestoreStep step) {
    if (step.getChunk().getSection().getKind() != Section.Kind.CLUSTER) {
      return step;
    }
    RestoreStep.Builder changed = step.toBuilder();
    changed.getChunkBuilder().setRows(restored(step.getChunk().getRows()));
    return changed.build();
  }

  /** The same for rows of the cluster's section. */
  public RowChunk restored(RowChunk rows) {
    return mapKeys(rows, protect);
  }

  private BackupPart exported(BackupPart part) {
    RowChunk rows = parse(RowChunk.parser(), part.getChunk().getRows());
    BackupPart.Builder changed = part.toBuilder();
    changed.getChunkBuilder().setRows(mapKeys(rows, portable).toByteString());
    return changed.build();
  }

  private static RowChunk mapKeys(RowChunk rows, UnaryOperator<AccessKeyRecord> change) {
    RowChunk.Builder changed = rows.toBuilder();
    for (SnapshotRows.Builder table : changed.getTablesBuilderList()) {
      if (table.getTable().equals(Table.ACCESS_KEY.familyName())) {
        for (SnapshotRow.Builder row : table.getRowsBuilderList()) {
          row.setValue(
              change.apply(parse(AccessKeyRecord.parser(), row.getValue())).toByteString());
        }
      }
    }
    return changed.build();
  }

  private static <T> T parse(Parser<T> parser, ByteString bytes) {
    try {
      return parser.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception("the backup has a malformed access key", e);
    }
  }
}
