package dev.trivet.api.volumes;

import dev.trivet.api.auth.AuthInterceptor;
import dev.trivet.api.auth.Caller;
import dev.trivet.api.edge.Calls;
import dev.trivet.api.edge.RequestIds;
import dev.trivet.api.edge.RequestStream;
import dev.trivet.api.edge.Statuses;
import dev.trivet.api.port.NonBlockingService;
import dev.trivet.api.space.SpaceGate;
import dev.trivet.api.space.SpaceMonitor;
import dev.trivet.errors.ErrorCode;
import dev.trivet.extents.ExtentStorage;
import dev.trivet.proto.api.AttributesResponse;
import dev.trivet.proto.api.CloseSessionRequest;
import dev.trivet.proto.api.CloseSessionResponse;
import dev.trivet.proto.api.CreateVolumeRequest;
import dev.trivet.proto.api.DeleteVolumeRequest;
import dev.trivet.proto.api.DeleteVolumeResponse;
import dev.trivet.proto.api.DescribeSessionResponse;
import dev.trivet.proto.api.GetAttributesRequest;
import dev.trivet.proto.api.GetVolumeRequest;
import dev.trivet.proto.api.ListVolumesRequest;
import dev.trivet.proto.api.ListVolumesResponse;
import dev.trivet.proto.api.LookupRequest;
import dev.trivet.proto.api.MutateRequest;
import dev.trivet.proto.api.MutateResponse;
import dev.trivet.proto.api.OpenSessionRequest;
import dev.trivet.proto.api.ReadDirectoryRequest;
import dev.trivet.proto.api.ReadDirectoryResponse;
import dev.trivet.proto.api.ReadFileRequest;
import dev.trivet.proto.api.ReadFileResponse;
import dev.trivet.proto.api.RenewSessionRequest;
import dev.trivet.proto.api.SeekRequest;
import dev.trivet.proto.api.SeekResponse;
import dev.trivet.proto.api.SessionResponse;
import dev.trivet.proto.api.VolumeResponse;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.api.WriteExtentRequest;
import dev.trivet.proto.api.WriteExtentResponse;
import dev.trivet.proto.files.XattrList;
import dev.trivet.proto.log.CloseSession;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.CreateVolume;
import dev.trivet.proto.log.DeleteVolume;
import dev.trivet.proto.log.DescribeSession;
import dev.trivet.proto.log.MutateResult;
import dev.trivet.proto.log.MutateVolume;
import dev.trivet.proto.log.OpenSession;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.PurgeTrash;
import dev.trivet.proto.log.RenewSession;
import dev.trivet.proto.log.TrashSummary;
import dev.trivet.proto.log.UndeleteVolume;
import dev.trivet.proto.log.UpdateVolume;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.replicate.CommandLog;
import dev.trivet.state.auth.StorageAccess;
import dev.trivet.state.volumes.SnapshotName;
import dev.trivet.state.volumes.Trash;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import io.grpc.Context;
import io.grpc.MethodDescriptor;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.random.RandomGenerator;

/**
 * The gRPC service Volumes. It proposes the commands for volumes and their sessions, and passes
 * reads of files to {@link FileReads}.
 *
 * <p>Mutate is called on the event loop. The other methods may block and run on virtual threads.
 */
public final class VolumesService extends VolumesGrpc.VolumesImplBase
    implements NonBlockingService {
  private final CommandLog log;
  private final Store store;
  private final ExtentStorage extents;
  private final SpaceMonitor space;
  private final SpaceGate gate;
  private final ExtentCheck extentCheck;
  private final FileReads files;
  private final RandomGenerator random;
  private final AuthInterceptor authInterceptor;
  private final IntSupplier featureLevel;

  /**
   * Creates the service on top of the lower layers.
   *
   * @param random for session ids, which must be unguessable so that no client mutates by mistake
   */
  public VolumesService(
      CommandLog log,
      Store store,
      ExtentStorage extents,
      SpaceMonitor space,
      RandomGenerator random,
      AuthInterceptor authInterceptor,
      IntSupplier featureLevel) {
    this.authInterceptor = authInterceptor;
    this.featureLevel = featureLevel;
    this.log = log;
    this.store = store;
    this.extents = extents;
    this.space = space;
    this.extentCheck = new ExtentCheck(log, store, extents);
    this.files = new FileReads(log, store, extents, authInterceptor);
    this.gate = new SpaceGate(log, store, space);
    this.random = random;
  }

  @Override
  public void createVolume(CreateVolumeRequest request, StreamObserver<VolumeResponse> observer) {
    CreateVolume.Builder create =
        CreateVolume.newBuilder()
            .setDurabilityValue(request.getDurabilityValue())
            .setName(request.getName())
            .setQuotaBytes(request.getQuotaBytes())
            .setFrom(request.getFrom())
            .setShared(request.getShared())
            .setSharingValue(request.getSharingValue())
            .setIfAbsent(request.getIfAbsent());
    if (request.hasClaim()) {
      create.setClaim(request.getClaim());
    }
    if (request.hasSnapshotSchedule()) {
      create.setSnapshotSchedule(request.getSnapshotSchedule());
    }
    if (request.hasRoot()) {
      create.setRoot(request.getRoot());
    }
    create.setSpares(request.getSpares());
    create.setSkipsBackups(request.getSkipsBackups());
    if (request.hasDriverMountOptions()) {
      create.setDriverMountOptions(request.getDriverMountOptions());
    }
    if (isNewClone(request) && !flush(request.getFrom(), observer)) {
      return;
    }
    propose(observer, Command.newBuilder().setCreateVolume(create), VolumeDescriptions::response);
  }

  private boolean isNewClone(CreateVolumeRequest request) {
    try (ReadView view = store.view()) {
      return !request.getFrom().isEmpty() && VolumeQueries.volume(view, request.getName()) == null;
    }
  }

  /**
   * Flushes the mounts of a source that is no existing snapshot. Returns false if the call has
   * failed.
   */
  private boolean flush(String source, StreamObserver<?> observer) {
    SnapshotName name = SnapshotName.parse(source);
    try {
      if (name.existing() == null) {
        new FlushBarrier(log, store).await(name.volume()::equals);
      }
      return true;
    } catch (RuntimeException e) {
      observer.onError(Statuses.of(e));
      return false;
    }
  }

  @Override
  public void createVolumeWithRoot(
      CreateVolumeRequest request, StreamObserver<VolumeResponse> observer) {
    createVolume(request, observer);
  }

  @Override
  public void cloneVolume(CreateVolumeRequest request, StreamObserver<VolumeResponse> observer) {
    createVolume(request, observer);
  }

  @Override
  public void updateVolume(UpdateVolume request, StreamObserver<VolumeResponse> observer) {
    propose(observer, Command.newBuilder().setUpdateVolume(request), VolumeDescriptions::response);
  }

  @Override
  public void deleteVolume(
      DeleteVolumeRequest request, StreamObserver<DeleteVolumeResponse> observer) {
    Calls.answer(observer, () -> delete(request));
  }

  private DeleteVolumeResponse delete(DeleteVolumeRequest request) {
    boolean isRoot;
    try (ReadView view = store.view()) {
      isRoot = authInterceptor.caller().restrictedUser(view) == null;
    }
    Command.Builder command =
        Command.newBuilder()
            .setDeleteVolume(
                DeleteVolume.newBuilder()
                    .setName(request.getName())
                    .setId(request.getId())
                    .setPurge(request.getPurge()));
    Outcome outcome =
        Calls.accepted(Calls.await(log.propose(RequestIds.numbered(command).build())));
    if (!outcome.hasVolume()) {
      return DeleteVolumeResponse.getDefaultInstance();
    }
    // The removal is done, so no read barrier may fail it now; this node may not have applied it.
    VolumeRecord trashed = outcome.getVolume();
    List<VolumeRecord> trash;
    try (ReadView view = store.view()) {
      trash = new ArrayList<>(Trash.volumes(view));
      trash.removeIf(volume -> !volume.getOwner().equals(trashed.getOwner()) && !isRoot);
    }
    trash.removeIf(volume -> volume.getId() == trashed.getId());
    trash.add(trashed);
    return DeleteVolumeResponse.newBuilder()
        .setTrashed(trashed)
        .setTrash(Trash.summary(trash))
        .build();
  }

  @Override
  public void undeleteVolume(UndeleteVolume request, StreamObserver<VolumeResponse> observer) {
    propose(
        observer, Command.newBuilder().setUndeleteVolume(request), VolumeDescriptions::response);
  }

  @Override
  public void purgeTrash(PurgeTrash request, StreamObserver<TrashSummary> observer) {
    propose(observer, Command.newBuilder().setPurgeTrash(request), Outcome::getPurged);
  }

  @Override
  public void getVolume(GetVolumeRequest request, StreamObserver<VolumeResponse> observer) {
    space.refresh();
    read(
        observer,
        view -> {
          VolumeRecord volume = ReadableFiles.volume(authInterceptor.caller(), view, request);
          return VolumeResponse.newBuilder()
              .setVolume(
                  VolumeDescriptions.describe(view, volume, authInterceptor.caller().storage(view)))
              .setSpace(space.space())
              .build();
        });
  }

  @Override
  public void listVolumes(
      ListVolumesRequest request, StreamObserver<ListVolumesResponse> observer) {
    read(
        observer,
        view -> {
          StorageAccess access = authInterceptor.caller().storage(view);
          ListVolumesResponse.Builder list =
              ListVolumesResponse.newBuilder().setIsTrash(request.getTrash());
          for (VolumeRecord volume :
              request.getTrash() ? Trash.volumes(view) : VolumeQueries.volumes(view)) {
            if (access.maySee(volume)) {
              list.addVolumes(VolumeDescriptions.describe(view, volume, access));
            }
          }
          return list.build();
        });
  }

  @Override
  public void openSession(OpenSessionRequest request, StreamObserver<SessionResponse> observer) {
    if (request.getCanShare() && !request.getCanReportLocks()) {
      observer.onError(
          Statuses.of(
              ErrorCode.NOT_PERMITTED.exception(
                  "this mount is too old for the cluster: update it, or its volume driver, to version 0.6.0 or later")));
      return;
    }
    if (request.getFlushes() && !flush(request.getVolume(), observer)) {
      return;
    }
    space.refresh();
    long id = request.getSessionId();
    while (id == 0) {
      id = random.nextLong();
    }
    OpenSession.Builder open =
        OpenSession.newBuilder()
            .setVolume(request.getVolume())
            .setHolder(request.getHolder())
            .setTtlMillis(request.getTtlMillis())
            .setCanShare(request.getCanShare())
            .setCanDelegate(request.getCanDelegate())
            .setCanReportLocks(request.getCanReportLocks())
            .setSessionId(id);
    if (request.hasLease()) {
      open.setLease(request.getLease());
    }
    commit(observer, Command.newBuilder().setOpenSession(open), this::session);
  }

  @Override
  public void renewSession(RenewSessionRequest request, StreamObserver<SessionResponse> observer) {
    space.refresh();
    RenewSession.Builder renew = RenewSession.newBuilder().setSessionId(request.getSessionId());
    renew.setCanDelegate(request.getCanDelegate());
    renew.setCanReportLocks(request.getCanReportLocks());
    renew.setAcknowledged(request.getAcknowledged()).setFlushed(request.getFlushed());
    if (request.hasLease()) {
      renew.setLease(request.getLease());
    }
    commit(observer, Command.newBuilder().setRenewSession(renew), this::session);
  }

  @Override
  public void describeSession(
      DescribeSession request, StreamObserver<DescribeSessionResponse> observer) {
    propose(
        observer,
        Command.newBuilder().setDescribeSession(request),
        _ -> DescribeSessionResponse.getDefaultInstance());
  }

  @Override
  public void closeSession(
      CloseSessionRequest request, StreamObserver<CloseSessionResponse> observer) {
    propose(
        observer,
        Command.newBuilder()
            .setCloseSession(CloseSession.newBuilder().setSessionId(request.getSessionId())),
        outcome -> CloseSessionResponse.getDefaultInstance());
  }

  @Override
  public void lookup(LookupRequest request, StreamObserver<AttributesResponse> observer) {
    Calls.answer(observer, () -> files.lookup(request));
  }

  @Override
  public void getAttributes(
      GetAttributesRequest request, StreamObserver<AttributesResponse> observer) {
    Calls.answer(observer, () -> files.attributes(request));
  }

  @Override
  public void getXattrs(GetAttributesRequest request, StreamObserver<XattrList> observer) {
    Calls.answer(observer, () -> files.xattrs(request));
  }

  @Override
  public void seek(SeekRequest request, StreamObserver<SeekResponse> observer) {
    Calls.answer(observer, () -> files.seek(request));
  }

  @Override
  public void readDirectory(
      ReadDirectoryRequest request, StreamObserver<ReadDirectoryResponse> observer) {
    Calls.answer(observer, () -> files.directory(request));
  }

  @Override
  public void readRange(ReadFileRequest request, StreamObserver<ReadFileResponse> observer) {
    Calls.answer(observer, () -> files.range(request));
  }

  @Override
  public void readFile(ReadFileRequest request, StreamObserver<ReadFileResponse> observer) {
    files.stream(request, observer);
  }

  @Override
  public StreamObserver<WriteExtentRequest> writeExtent(
      StreamObserver<WriteExtentResponse> observer) {
    return RequestStream.into(newUpload(authInterceptor.caller()), observer);
  }

  ExtentUpload newUpload(Caller caller) {
    return new ExtentUpload(log, store, extents, space, caller);
  }

  @Override
  public Set<MethodDescriptor<?, ?>> promptCalls() {
    return Set.of(VolumesGrpc.getMutateMethod());
  }

  @Override
  public void mutate(MutateRequest request, StreamObserver<MutateResponse> observer) {
    if (ExtentCheck.mayBlock(request)) {
      Thread.startVirtualThread(Context.current().wrap(() -> checkAndMutate(request, observer)));
    } else {
      checkAndMutate(request, observer);
    }
  }

  private void checkAndMutate(MutateRequest request, StreamObserver<MutateResponse> observer) {
    try {
      extentCheck.require(request, authInterceptor.caller());
    } catch (RuntimeException e) {
      observer.onError(Statuses.of(e));
      return;
    }
    Context call = Context.current();
    Command.Builder command =
        Command.newBuilder()
            .setMutateVolume(
                MutateVolume.newBuilder()
                    .setSessionId(request.getSessionId())
                    .addAllOperations(request.getOperationsList())
                    .setUploadBeganMillis(request.getUploadBeganMillis())
                    .setSequence(request.getSequence())
                    .setFollows(request.getFollows()));
    if (request.hasCheckpoint()) {
      command.getMutateVolumeBuilder().setCheckpoint(request.getCheckpoint());
    }
    Calls.answer(
        observer,
        gate.proposeForCall(command)
            .thenCompose(committed ->
                UnfinishedFiles.finish(
                        log, call, request.getSessionId(), Calls.accepted(committed).getMutate())
                    .thenApply(result -> mutated(result, committed.index()))),
        Function.identity());
  }

  private MutateResponse mutated(MutateResult result, long index) {
    MutateResponse.Builder response =
        MutateResponse.newBuilder()
            .addAllResults(result.getResultsList())
            .setLogIndex(index)
            .setSpace(space.space());
    if (result.hasOwnChange()) {
      response.setOwnChange(result.getOwnChange());
    }
    if (result.hasJournal()) {
      response.setJournal(result.getJournal());
    }
    if (result.hasQuotaBytes()) {
      response.setQuotaBytes(result.getQuotaBytes());
    }
    return response.build();
  }

  private SessionResponse session(Outcome outcome, long index) {
    return SessionResponse.newBuilder()
        .setLogIndex(index)
        .setSession(outcome.getSession())
        .setFeatureLevel(featureLevel.getAsInt())
        .setSpace(space.space())
        .build();
  }

  private <A> void propose(
      StreamObserver<A> observer, Command.Builder command, Function<Outcome, A> reply) {
    commit(observer, command, (outcome, _) -> reply.apply(outcome));
  }

  /** Like {@link #propose}, for responses that report the log index. */
  private <A> void commit(
      StreamObserver<A> observer, Command.Builder command, BiFunction<Outcome, Long, A> reply) {
    Calls.answer(
        observer,
        gate.proposeForCall(command),
        committed -> reply.apply(Calls.accepted(committed), committed.index()));
  }

  private <A> void read(StreamObserver<A> observer, Function<ReadView, A> query) {
    Calls.answer(observer, () -> read(query));
  }

  private <A> A read(Function<ReadView, A> query) {
    Calls.await(log.readBarrier());
    try (ReadView view = store.view()) {
      return query.apply(view);
    }
  }
}
