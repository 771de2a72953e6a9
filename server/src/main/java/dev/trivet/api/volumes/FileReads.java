package dev.trivet.api.volumes;

import com.google.protobuf.ByteString;
import dev.trivet.api.auth.AuthInterceptor;
import dev.trivet.api.auth.Caller;
import dev.trivet.api.edge.Calls;
import dev.trivet.api.edge.ReplyStream;
import dev.trivet.api.edge.StreamLimit;
import dev.trivet.errors.ErrorCode;
import dev.trivet.extents.ExtentStorage;
import dev.trivet.proto.api.AttributesResponse;
import dev.trivet.proto.api.GetAttributesRequest;
import dev.trivet.proto.api.LookupRequest;
import dev.trivet.proto.api.ReadDirectoryRequest;
import dev.trivet.proto.api.ReadDirectoryResponse;
import dev.trivet.proto.api.ReadFileRequest;
import dev.trivet.proto.api.ReadFileResponse;
import dev.trivet.proto.api.SeekRequest;
import dev.trivet.proto.api.SeekResponse;
import dev.trivet.proto.files.DirectoryEntry;
import dev.trivet.proto.files.XattrList;
import dev.trivet.proto.journal.JournalRecord;
import dev.trivet.proto.log.SessionRecord;
import dev.trivet.replicate.CommandLog;
import dev.trivet.replicate.JournalBarrier;
import dev.trivet.state.journals.Journals;
import dev.trivet.state.volumes.HoleSearch;
import dev.trivet.state.volumes.SharedRead;
import dev.trivet.state.volumes.SnapshotName;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.state.volumes.VolumeView;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Serves reads of a volume's directories, attributes and data. A read is linearizable unless it
 * names a log index that this node has applied (docs/adr/0005).
 *
 * <p>Thread-safe. The methods may block, and must run in the gRPC context of their request.
 */
final class FileReads {
  private static final int MAX_ENTRIES = 1000;
  private static final int ENTRIES_AT_ONCE = 100;

  /** A page of a directory ends once its entries reach this size. */
  private static final int FULL_PAGE_BYTES = 1 << 20;

  private static final int MAX_RANGE_BYTES = 1 << 20;

  /** The bytes that all ReadRange calls together may be assembling. */
  private static final int ALL_RANGES_BYTES = 32 << 20;

  private final Semaphore rangeBytes = new Semaphore(ALL_RANGES_BYTES, true);
  private final StreamLimit downloads = new StreamLimit();
  private final CommandLog log;
  private final Store store;
  private final ExtentStorage extents;
  private final AuthInterceptor authInterceptor;

  FileReads(CommandLog log, Store store, ExtentStorage extents, AuthInterceptor authInterceptor) {
    this.log = log;
    this.store = store;
    this.extents = extents;
    this.authInterceptor = authInterceptor;
  }

  AttributesResponse lookup(LookupRequest request) {
    return read(
        request.getMinIndex(),
        request.getSessionId(),
        request.getVolume(),
        files ->
            AttributesResponse.newBuilder()
                .setAttributes(
                    VolumeQueries.lookup(
                        files.rows(), files.id(), request.getParent(), request.getName()))
                .build());
  }

  AttributesResponse attributes(GetAttributesRequest request) {
    return read(
        request.getMinIndex(),
        request.getSessionId(),
        request.getVolume(),
        files ->
            AttributesResponse.newBuilder()
                .setAttributes(
                    VolumeQueries.attributes(files.rows(), files.id(), request.getInode()))
                .build());
  }

  XattrList xattrs(GetAttributesRequest request) {
    return read(
        request.getMinIndex(),
        request.getSessionId(),
        request.getVolume(),
        files -> VolumeQueries.xattrs(files.rows(), files.id(), request.getInode()).toMessage());
  }

  SeekResponse seek(SeekRequest request) {
    HoleSearch.Result found =
        read(
            request.getMinIndex(),
            request.getSessionId(),
            request.getVolume(),
            files ->
                HoleSearch.find(
                    files.rows(),
                    files.id(),
                    request.getInode(),
                    request.getOffset(),
                    request.getHole()));
    return SeekResponse.newBuilder()
        .setOffset(found.offset())
        .setMore(found.isUnfinished())
        .build();
  }

  ReadDirectoryResponse directory(ReadDirectoryRequest request) {
    // While many ranges are being assembled, a page does without content.
    boolean hasRoom = request.getSmallFileBytes() != 0 && rangeBytes.tryAcquire(FULL_PAGE_BYTES);
    try {
      PageContents contents = new PageContents(hasRoom ? request.getSmallFileBytes() : 0);
      ReadDirectoryResponse.Builder page;
      Caller caller = authInterceptor.caller();
      awaitApplied(request.getMinIndex());
      awaitJournal(caller, request.getSessionId(), request.getVolume());
      try (ReadView view = store.view()) {
        VolumeView files =
            ReadableFiles.of(caller, view, request.getSessionId(), request.getVolume());
        SessionRecord session =
            hasRoom ? VolumeQueries.session(view, request.getSessionId()) : null;
        if (session != null && session.getIsShared()) {
          contents.restrictTo(new SharedRead(view, session)::mayCache);
        }
        page = page(files, request, contents);
      }
      return page.putAllContents(contents.read(extents)).build();
    } finally {
      if (hasRoom) {
        rangeBytes.release(FULL_PAGE_BYTES);
      }
    }
  }

  private static ReadDirectoryResponse.Builder page(
      VolumeView files, ReadDirectoryRequest request, PageContents contents) {
    int limit = request.getLimit() <= 0 ? MAX_ENTRIES : Math.min(request.getLimit(), MAX_ENTRIES);
    ReadDirectoryResponse.Builder page = ReadDirectoryResponse.newBuilder();
    ByteString after = request.getAfterName();
    long bytes = 0;
    boolean hasMore = true;
    while (hasMore && page.getEntriesCount() < limit) {
      VolumeQueries.Page next =
          VolumeQueries.readDirectory(
              files.rows(),
              files.id(),
              request.getInode(),
              after,
              Math.min(ENTRIES_AT_ONCE, limit - page.getEntriesCount()));
      page.setParent(next.parent());
      for (DirectoryEntry entry : next.entries()) {
        if (bytes >= FULL_PAGE_BYTES) {
          return page.setMore(true);
        }
        page.addEntries(entry);
        bytes += entry.getSerializedSize() + contents.add(files, entry.getAttributes());
        after = entry.getName();
      }
      hasMore = next.more();
    }
    return page.setMore(hasMore);
  }

  void stream(ReadFileRequest request, StreamObserver<ReadFileResponse> observer) {
    Caller caller = authInterceptor.caller();
    ReplyStream.begin(
        observer,
        downloads.around(replies -> download(caller, request, bytes -> replies.send(data(bytes)))));
  }

  ReadFileResponse range(ReadFileRequest request) {
    if (Long.compareUnsigned(request.getLength(), MAX_RANGE_BYTES) > 0) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "ReadRange returns at most "
              + MAX_RANGE_BYTES
              + " bytes, got a length of "
              + Long.toUnsignedString(request.getLength())
              + "; use ReadFile");
    }
    int length = (int) request.getLength();
    Calls.acquire(rangeBytes, length);
    try {
      List<ByteString> pieces = new ArrayList<>();
      download(authInterceptor.caller(), request, pieces::add);
      return data(ByteString.copyFrom(pieces));
    } finally {
      rangeBytes.release(length);
    }
  }

  private void download(Caller caller, ReadFileRequest request, Consumer<ByteString> sink) {
    awaitApplied(request.getMinIndex());
    awaitJournal(caller, request.getSessionId(), request.getVolume());
    new FileDownload(store, caller, request, new FileDownload.IntoMessages(extents, sink)).send();
  }

  private static ReadFileResponse data(ByteString bytes) {
    return ReadFileResponse.newBuilder().setData(bytes).build();
  }

  private <A> A read(long minIndex, long sessionId, String volume, Function<VolumeView, A> query) {
    awaitApplied(minIndex);
    awaitJournal(authInterceptor.caller(), sessionId, volume);
    try (ReadView view = store.view()) {
      return query.apply(ReadableFiles.of(authInterceptor.caller(), view, sessionId, volume));
    }
  }

  /** A reader without a session must see what the volume's mounts have fsynced. */
  private void awaitJournal(Caller caller, long sessionId, String volume) {
    if (sessionId != 0 || SnapshotName.parse(volume).existing() != null) {
      return;
    }
    List<JournalRecord> journals;
    try (ReadView view = store.view()) {
      journals = Journals.allUnclosed(view, ReadableFiles.of(caller, view, 0, volume).id());
    }
    new JournalBarrier(log, store).close(journals);
  }

  /** A node that is behind uses the barrier too, which makes the leader send it the commit. */
  private void awaitApplied(long minIndex) {
    if (minIndex <= 0 || log.appliedIndex() < minIndex) {
      Calls.await(log.readBarrier());
    }
  }
}
