package dev.trivet.api.blobs;

import dev.trivet.api.auth.AuthInterceptor;
import dev.trivet.api.auth.Caller;
import dev.trivet.api.edge.Calls;
import dev.trivet.api.edge.ReplyStream;
import dev.trivet.api.edge.RequestStream;
import dev.trivet.api.edge.StreamLimit;
import dev.trivet.api.s3.policy.S3Action;
import dev.trivet.api.space.SpaceGate;
import dev.trivet.proto.api.BlobsGrpc;
import dev.trivet.proto.api.CreateBucketRequest;
import dev.trivet.proto.api.CreateBucketResponse;
import dev.trivet.proto.api.DeleteBlobRequest;
import dev.trivet.proto.api.DeleteBlobResponse;
import dev.trivet.proto.api.DeleteBucketRequest;
import dev.trivet.proto.api.DeleteBucketResponse;
import dev.trivet.proto.api.GetBlobRequest;
import dev.trivet.proto.api.GetBlobResponse;
import dev.trivet.proto.api.HeadBlobRequest;
import dev.trivet.proto.api.HeadBlobResponse;
import dev.trivet.proto.api.ListBlobsRequest;
import dev.trivet.proto.api.ListBlobsResponse;
import dev.trivet.proto.api.ListBucketsRequest;
import dev.trivet.proto.api.ListBucketsResponse;
import dev.trivet.proto.api.ListedBlob;
import dev.trivet.proto.api.PutBlobRequest;
import dev.trivet.proto.api.PutBlobResponse;
import dev.trivet.proto.api.SetBucketOwnerResponse;
import dev.trivet.proto.blobs.DeleteObjects;
import dev.trivet.proto.blobs.ListRequest;
import dev.trivet.proto.blobs.ObjectCommand;
import dev.trivet.proto.blobs.RemoveBucket;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.CreateBucket;
import dev.trivet.proto.log.DeleteBucket;
import dev.trivet.proto.log.DeleteObject;
import dev.trivet.proto.log.SetBucketOwner;
import dev.trivet.replicate.CommandLog;
import dev.trivet.state.auth.StorageAccess;
import dev.trivet.state.objects.ObjectConditions;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.state.objects.SmallObjects;
import dev.trivet.state.volumes.index.SpaceTotals;
import dev.trivet.store.ReadView;
import dev.trivet.store.Rows;
import io.grpc.stub.StreamObserver;
import java.util.List;

/** Trivet's service Blobs. Every read is linearizable. */
public final class BlobsService extends BlobsGrpc.BlobsImplBase {
  private static final int MAX_LISTED = 1000;
  private static final int MAX_BUCKETS = 10_000;

  /** A page of a listing ends with the blob that exceeds this. */
  private static final int FULL_PAGE_BYTES = 1 << 20;

  private static final int LISTED_AT_ONCE = 50;

  private final CommandLog log;
  private final ObjectStore objects;
  private final SpaceGate gate;
  private final AuthInterceptor authInterceptor;
  private final StreamLimit downloads = new StreamLimit();

  /**
   * @param log signs commands for the current call
   */
  public BlobsService(CommandLog log, ObjectStore objects, AuthInterceptor authInterceptor) {
    this.log = log;
    this.objects = objects;
    this.gate = objects.gate(log);
    this.authInterceptor = authInterceptor;
  }

  @Override
  public void createBucket(
      CreateBucketRequest request, StreamObserver<CreateBucketResponse> observer) {
    Calls.answer(
        observer,
        gate.proposeForCall(
            Command.newBuilder()
                .setCreateBucket(
                    CreateBucket.newBuilder()
                        .setBucket(request.getBucket())
                        .setIsUnfinished(request.getIsUnfinished()))),
        committed -> {
          var _ = Calls.accepted(committed);
          return CreateBucketResponse.getDefaultInstance();
        });
  }

  @Override
  public void deleteBucket(
      DeleteBucketRequest request, StreamObserver<DeleteBucketResponse> observer) {
    Calls.answer(
        observer,
        () -> {
          propose(
              Command.newBuilder()
                  .setDeleteBucket(DeleteBucket.newBuilder().setBucket(request.getBucket())),
              ObjectCommand.newBuilder()
                  .setDeleteBucket(RemoveBucket.newBuilder().setBucket(request.getBucket())));
          return DeleteBucketResponse.getDefaultInstance();
        });
  }

  /** Applies a command unless the bucket's policy denies its equivalent. */
  private void propose(Command.Builder command, ObjectCommand.Builder equivalent) {
    objects.requireNoDeny(log, authInterceptor.caller(), equivalent.build());
    var _ = Calls.accepted(Calls.await(gate.proposeForCall(command)));
  }

  @Override
  public void listBuckets(
      ListBucketsRequest request, StreamObserver<ListBucketsResponse> observer) {
    Calls.answer(
        observer,
        () -> {
          try (ReadView view = objects.view()) {
            Caller caller = authInterceptor.caller();
            StorageAccess access = caller.storage(view);
            List<BucketRecord> found =
                request.getBucket().isEmpty()
                    ? ObjectQueries.buckets(
                        view, request.getStartAfter(), access::maySee, MAX_BUCKETS + 1)
                    : List.of(objects.describe(view, caller, request.getBucket()));
            return ListBucketsResponse.newBuilder()
                .addAllBuckets(
                    found.stream()
                        .limit(MAX_BUCKETS)
                        .map(bucket -> withDeadBytes(view, bucket))
                        .map(bucket ->
                            bucket.toBuilder().setIsReadOnly(!access.mayWrite(bucket)).build())
                        .toList())
                .setMore(found.size() > MAX_BUCKETS)
                .build();
          }
        });
  }

  @Override
  public void setBucketOwner(
      SetBucketOwner request, StreamObserver<SetBucketOwnerResponse> observer) {
    Calls.answer(
        observer,
        gate.proposeForCall(Command.newBuilder().setSetBucketOwner(request)),
        committed -> {
          var _ = Calls.accepted(committed);
          return SetBucketOwnerResponse.getDefaultInstance();
        });
  }

  @Override
  public StreamObserver<PutBlobRequest> putBlob(StreamObserver<PutBlobResponse> observer) {
    return RequestStream.into(new BlobUpload(log, objects, authInterceptor.caller()), observer);
  }

  @Override
  public void getBlob(GetBlobRequest request, StreamObserver<GetBlobResponse> observer) {
    Caller caller = authInterceptor.caller();
    ReplyStream.begin(
        observer,
        downloads.around(replies -> {
          BlobDownload download;
          try (ReadView view = objects.view()) {
            download =
                BlobDownload.of(
                    reader(
                        view,
                        caller,
                        request.getBucket(),
                        request.getKey(),
                        request.getVersionId()),
                    request);
          }
          download.sendTo(replies);
        }));
  }

  @Override
  public void headBlob(HeadBlobRequest request, StreamObserver<HeadBlobResponse> observer) {
    Calls.answer(
        observer,
        () -> {
          try (ReadView view = objects.view()) {
            return HeadBlobResponse.newBuilder()
                .setManifest(
                    reader(
                            view,
                            authInterceptor.caller(),
                            request.getBucket(),
                            request.getKey(),
                            "")
                        .head(request.getBucket(), request.getKey(), ""))
                .build();
          }
        });
  }

  @Override
  public void deleteBlob(DeleteBlobRequest request, StreamObserver<DeleteBlobResponse> observer) {
    DeleteObject.Builder delete =
        DeleteObject.newBuilder()
            .setBucket(request.getBucket())
            .setKey(request.getKey())
            .setPrecondition(request.getPrecondition());
    DeleteObjects.Builder equivalent = DeleteObjects.newBuilder().setBucket(request.getBucket());
    equivalent
        .addObjectsBuilder()
        .setKey(request.getKey())
        .setConditions(ObjectConditions.of(request.getPrecondition()));
    Calls.answer(
        observer,
        () -> {
          propose(
              Command.newBuilder().setDeleteObject(delete),
              ObjectCommand.newBuilder().setDelete(equivalent));
          return DeleteBlobResponse.getDefaultInstance();
        });
  }

  private ObjectReader reader(
      Rows rows, Caller caller, String bucket, String key, String versionId) {
    return objects.reader(
        rows, caller, PolicyActions.read(PolicyActions.name(bucket, key, versionId)));
  }

  @Override
  public void listBlobs(ListBlobsRequest request, StreamObserver<ListBlobsResponse> observer) {
    Calls.answer(
        observer,
        () -> {
          try (ReadView view = objects.view()) {
            ListRequest listing =
                ListRequest.newBuilder()
                    .setBucket(request.getBucket())
                    .setPrefix(request.getPrefix())
                    .setLimit(request.getLimit())
                    .build();
            var _ =
                objects
                    .reader(
                        view,
                        authInterceptor.caller(),
                        PolicyActions.list(S3Action.LIST_BUCKET, listing))
                    .bucket(request.getBucket());
            return page(view, request);
          }
        });
  }

  /**
   * Returns fewer blobs than requested if their manifests are large, and then sets {@code more}.
   */
  private static ListBlobsResponse page(Rows rows, ListBlobsRequest request) {
    int limit = request.getLimit() <= 0 ? MAX_LISTED : Math.min(request.getLimit(), MAX_LISTED);
    ListBlobsResponse.Builder page = ListBlobsResponse.newBuilder();
    String after = request.getStartAfter();
    long bytes = 0;
    boolean hasMore = true;
    while (hasMore && page.getBlobsCount() < limit && bytes < FULL_PAGE_BYTES) {
      ObjectQueries.Page next =
          ObjectQueries.list(
              rows,
              request.getBucket(),
              request.getPrefix(),
              after,
              Math.min(LISTED_AT_ONCE, limit - page.getBlobsCount()));
      for (ObjectQueries.Named object : next.objects()) {
        page.addBlobs(ListedBlob.newBuilder().setKey(object.key()).setManifest(object.manifest()));
        bytes += object.manifest().getSerializedSize();
        after = object.key();
      }
      hasMore = next.more();
    }
    return page.setMore(hasMore).build();
  }

  private static BucketRecord withDeadBytes(Rows rows, BucketRecord bucket) {
    SpaceTotals totals = SpaceTotals.of(rows, SmallObjects.of(bucket.getName()).volume());
    return bucket.toBuilder().setDeadBytes(totals.deadBytes()).build();
  }
}
