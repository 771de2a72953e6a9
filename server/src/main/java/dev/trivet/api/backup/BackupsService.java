package dev.trivet.api.backup;

import com.google.protobuf.ByteString;
import dev.trivet.api.accesskeys.PortableKeys;
import dev.trivet.api.admin.AdminService;
import dev.trivet.api.auth.AuthInterceptor;
import dev.trivet.api.edge.Calls;
import dev.trivet.api.edge.ReplyStream;
import dev.trivet.api.edge.RequestStream;
import dev.trivet.api.space.SpaceMonitor;
import dev.trivet.api.volumes.FlushBarrier;
import dev.trivet.common.ByteRanges;
import dev.trivet.errors.ErrorCode;
import dev.trivet.extents.ExtentStorage;
import dev.trivet.proto.backup.AddExtent;
import dev.trivet.proto.backup.BackupPart;
import dev.trivet.proto.backup.BackupsGrpc;
import dev.trivet.proto.backup.ExtentBytes;
import dev.trivet.proto.backup.ExtentSize;
import dev.trivet.proto.backup.JobExtents;
import dev.trivet.proto.backup.ListHistoryRequest;
import dev.trivet.proto.backup.ListHistoryResponse;
import dev.trivet.proto.backup.ReadExtentRequest;
import dev.trivet.proto.backup.ReadExtentsRequest;
import dev.trivet.proto.backup.ReadExtentsResponse;
import dev.trivet.proto.backup.ReadRowsRequest;
import dev.trivet.proto.backup.RestoreJob;
import dev.trivet.proto.backup.RestoreStep;
import dev.trivet.proto.backup.RestoredBytes;
import dev.trivet.proto.backup.RunUpdate;
import dev.trivet.proto.backup.RunUpdated;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.snapshot.SnapshotHead;
import dev.trivet.replicate.CommandLog;
import dev.trivet.replicate.JournalBarrier;
import dev.trivet.state.backup.BackupHistory;
import dev.trivet.state.backup.CounterBump;
import dev.trivet.state.backup.RestoreJobs;
import dev.trivet.state.backup.RowRanges;
import dev.trivet.state.backup.content.BackupExport;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.layout.Layout;
import dev.trivet.state.standby.StandbyState;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import dev.trivet.store.Table;
import io.grpc.stub.StreamObserver;
import java.security.SecureRandom;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.function.Consumer;

/** Trivet's service Backups. Methods block. */
public final class BackupsService extends BackupsGrpc.BackupsImplBase {
  private static final int MAX_IDS = 4096;
  private static final int MAX_RANGES = 65_536;

  private final CommandLog log;
  private final Store store;
  private final ExtentStorage extents;
  private final ExtentReads reads;
  private final SpaceMonitor space;
  private final AuthInterceptor authInterceptor;
  private final AdminService.About about;
  private final PortableKeys accessKeys;
  private final SecureRandom random = new SecureRandom();

  public BackupsService(
      CommandLog log,
      Store store,
      ExtentStorage extents,
      SpaceMonitor space,
      AuthInterceptor authInterceptor,
      AdminService.About about,
      PortableKeys accessKeys) {
    this.log = log;
    this.store = store;
    this.extents = extents;
    this.reads = new ExtentReads(extents);
    this.space = space;
    this.authInterceptor = authInterceptor;
    this.about = about;
    this.accessKeys = accessKeys;
  }

  @Override
  public void updateRun(RunUpdate request, StreamObserver<RunUpdated> observer) {
    Calls.answer(
        observer,
        log.propose(Command.newBuilder().setBackupRun(request).build()),
        committed -> {
          var _ = Calls.accepted(committed);
          return RunUpdated.getDefaultInstance();
        });
  }

  @Override
  public void listHistory(
      ListHistoryRequest request, StreamObserver<ListHistoryResponse> observer) {
    Calls.answer(
        observer,
        () -> {
          Calls.awaitBarrier(log.readBarrier());
          try (ReadView view = store.view()) {
            return ListHistoryResponse.newBuilder().addAllBackups(BackupHistory.all(view)).build();
          }
        });
  }

  /**
   * The view stays open while the client reads, so the client buffers the rows that its repository
   * lacks.
   */
  @Override
  public void readRows(ReadRowsRequest request, StreamObserver<BackupPart> observer) {
    ReplyStream.begin(
        observer,
        replies -> {
          new FlushBarrier(log, store).await(_ -> true);
          SnapshotHead head =
              SnapshotHead.newBuilder()
                  .setId(random.nextLong() | 1)
                  .setClusterId(about.clusterId())
                  .setTakenMillis(about.clock().millis())
                  .setVersion(about.version())
                  .build();
          Consumer<BackupPart> send =
              request.getWithPortableKeys() ? accessKeys.exportingTo(replies::send) : replies::send;
          Map<ExtentId, ByteRanges> lost = lostRanges(request);
          new JournalBarrier(log, store)
              .readClosed(view -> {
                long index = Store.appliedIn(view).index();
                Consumer<BackupPart> target =
                    part ->
                        send.accept(
                            part.hasHead() ? part.toBuilder().setLogIndex(index).build() : part);
                // A standby's views may show rows that its store does not have yet.
                if (request.getWithRanges()
                    && request.getWithExcerpts()
                    && lost.isEmpty()
                    && !StandbyState.isActive(view)) {
                  BackupExport.readChanges(view, head, rowRanges(request), target);
                } else if (request.getWithExcerpts()) {
                  BackupExport.readWithExcerpts(view, head, lost, target);
                } else {
                  BackupExport.read(view, head, target);
                }
              });
        });
  }

  /** Needs an open view. */
  private RowRanges rowRanges(ReadRowsRequest request) {
    if (request.getKnownRangesCount() > MAX_RANGES) {
      throw ErrorCode.INVALID_ARGUMENT.exception("name at most 65,536 known ranges");
    }
    return new RowRanges(
        store.changes(),
        request.getSince(),
        new HashSet<>(request.getKnownRangesList()),
        RowRanges.MIN_ROWS);
  }

  private static Map<ExtentId, ByteRanges> lostRanges(ReadRowsRequest request) {
    if (request.getLostCount() > MAX_IDS) {
      throw ErrorCode.INVALID_ARGUMENT.exception("name at most 4,096 damaged extents");
    }
    Map<ExtentId, ByteRanges> lost = new HashMap<>();
    request
        .getLostList()
        .forEach(each ->
            lost.put(
                extentId(each.getExtent().getId()), ByteRanges.ofBounds(each.getBoundsList())));
    return lost;
  }

  @Override
  public void readExtent(ReadExtentRequest request, StreamObserver<ExtentBytes> observer) {
    ReplyStream.begin(
        observer,
        replies ->
            reads.one(
                request, data -> replies.send(ExtentBytes.newBuilder().setData(data).build())));
  }

  @Override
  public void readExtents(
      ReadExtentsRequest request, StreamObserver<ReadExtentsResponse> observer) {
    ReplyStream.begin(observer, replies -> replies.send(reads.batch(request.getRangesList())));
  }

  /** The last step may turn authentication on and then be retried, so apply authorizes it. */
  @Override
  public void restore(RestoreStep request, StreamObserver<RestoreJob> observer) {
    Calls.answer(
        observer,
        () -> {
          if (request.hasFinish()) {
            RestoreStep.Builder finish = request.toBuilder();
            try (ReadView view = store.view()) {
              finish
                  .getFinishBuilder()
                  .setRevisionBump(
                      CounterBump.countFor(view, request.getFinish().getRevisionBump()));
            }
            return propose(log, finish.build());
          }
          authInterceptor.caller().requireRoot();
          if (request.hasAddExtent()) {
            return propose(
                log, request.toBuilder().setAddExtent(lost(request.getAddExtent())).build());
          }
          if (request.hasChunk() && space.isAtHardLimit()) {
            throw space.noSpace();
          }
          return propose(log, accessKeys.restored(request));
        });
  }

  /** An extent that no node has, so that restored rows can refer to data that the backup lacks. */
  private AddExtent lost(AddExtent source) {
    long sizeBytes = source.getExtent().getSizeBytes();
    if (!source.getExtent().getId().isEmpty() || sizeBytes <= 0) {
      throw ErrorCode.INVALID_ARGUMENT.exception("extents are added by WriteExtent");
    }
    try (ReadView view = store.view()) {
      // A layout rejects a new id that does not carry a current epoch.
      Layout layout = Layout.in(view);
      ExtentId id = new ExtentId(random.nextLong(), random.nextLong());
      if (layout != null) {
        id = layout.newId(id.partition(), id.high(), id.low());
      }
      return AddExtent.newBuilder()
          .setSourceId(extentId(source.getSourceId()).toByteString())
          .setExtent(ExtentSize.newBuilder().setId(id.toByteString()).setSizeBytes(sizeBytes))
          .setUploadBeganMillis(Math.max(Counter.LOG_TIME.in(view), about.clock().millis()))
          .build();
    }
  }

  @Override
  public void findMissing(JobExtents request, StreamObserver<JobExtents> observer) {
    Calls.answer(
        observer,
        () -> {
          if (request.getSourceIdsCount() > MAX_IDS) {
            throw ErrorCode.INVALID_ARGUMENT.exception("ask for at most 4,096 extents at once");
          }
          Calls.awaitBarrier(log.readBarrier());
          JobExtents.Builder missing = JobExtents.newBuilder().setJob(request.getJob());
          try (ReadView view = store.view()) {
            var _ = RestoreJobs.requireActive(view, request.getJob());
            for (ByteString id : request.getSourceIdsList()) {
              byte[] key = RestoreJobs.Mapping.EXTENT.key(request.getJob(), id.toByteArray());
              if (view.get(Table.RESTORE, key) == null) {
                missing.addSourceIds(id);
              }
            }
          }
          return missing.build();
        });
  }

  @Override
  public StreamObserver<RestoredBytes> writeExtent(StreamObserver<RestoreJob> observer) {
    return RequestStream.into(new RestoredExtent(log, extents, space), observer);
  }

  static RestoreJob propose(CommandLog log, RestoreStep step) {
    Command command = Command.newBuilder().setRestoreStep(step).build();
    return Calls.accepted(Calls.await(log.propose(command))).getRestoreJob();
  }

  static ExtentId extentId(ByteString id) {
    if (id.size() != ExtentId.BYTES) {
      throw ErrorCode.INVALID_ARGUMENT.exception("an extent id has 16 bytes, got " + id.size());
    }
    return ExtentId.of(id);
  }
}
