package dev.trivet.api.metrics;

import dev.trivet.proto.api.CopyPartRequest;
import dev.trivet.proto.api.DeleteBlobRequest;
import dev.trivet.proto.api.GetAttributesRequest;
import dev.trivet.proto.api.GetBlobRequest;
import dev.trivet.proto.api.HeadBlobRequest;
import dev.trivet.proto.api.ListBlobsRequest;
import dev.trivet.proto.api.ListPartsRequest;
import dev.trivet.proto.api.LookupRequest;
import dev.trivet.proto.api.MutateRequest;
import dev.trivet.proto.api.PutBlobRequest;
import dev.trivet.proto.api.ReadDirectoryRequest;
import dev.trivet.proto.api.ReadFileRequest;
import dev.trivet.proto.api.SeekRequest;
import dev.trivet.proto.api.UploadPartRequest;
import dev.trivet.proto.api.WriteExtentRequest;
import dev.trivet.proto.blobs.CompleteUpload;
import dev.trivet.proto.blobs.CopyObject;
import dev.trivet.proto.blobs.CreateUpload;
import dev.trivet.proto.blobs.DeleteObjects;
import dev.trivet.proto.blobs.ListRequest;
import dev.trivet.proto.blobs.ObjectName;
import dev.trivet.proto.blobs.UploadName;
import dev.trivet.proto.log.SessionRecord;
import dev.trivet.proto.sessions.LocksRequest;
import dev.trivet.proto.sharing.MountUpdate;
import dev.trivet.proto.sharing.ReadSharedRequest;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import dev.trivet.store.StoreException;
import java.util.concurrent.atomic.AtomicReferenceArray;

/** Finds the volume or bucket that a gRPC request reads or writes. */
public final class RequestTargets {
  private static final int CACHED_SESSIONS = 4096;

  private record Session(long id, String volume) {}

  private final Store store;

  /** Indexed by the low bits of the session's id, which is random. */
  private final AtomicReferenceArray<Session> sessions =
      new AtomicReferenceArray<>(CACHED_SESSIONS);

  public RequestTargets(Store store) {
    this.store = store;
  }

  /** Empty if the request is not for the files of a mounted volume. */
  public String volumeOf(Object request) {
    return switch (request) {
      case MutateRequest each -> volumeOfSession(each.getSessionId());
      case ReadFileRequest each -> volumeOfSession(each.getSessionId());
      case WriteExtentRequest each -> volumeOfSession(each.getSessionId());
      case LookupRequest each -> volumeOfSession(each.getSessionId());
      case GetAttributesRequest each -> volumeOfSession(each.getSessionId());
      case ReadDirectoryRequest each -> volumeOfSession(each.getSessionId());
      case ReadSharedRequest each -> volumeOfSession(each.getSessionId());
      case MountUpdate each -> volumeOfSession(each.getSessionId());
      case LocksRequest each -> volumeOfSession(each.getSessionId());
      case SeekRequest each -> volumeOfSession(each.getSessionId());
      default -> "";
    };
  }

  /** Empty if the request is not for the objects of one bucket. */
  static String bucketOf(Object request) {
    return switch (request) {
      case PutBlobRequest each -> each.getHeader().getBucket();
      case GetBlobRequest each -> each.getBucket();
      case HeadBlobRequest each -> each.getBucket();
      case DeleteBlobRequest each -> each.getBucket();
      case ListBlobsRequest each -> each.getBucket();
      case ObjectName each -> each.getBucket();
      case ListRequest each -> each.getBucket();
      case CopyObject each -> each.getBucket();
      case DeleteObjects each -> each.getBucket();
      case CreateUpload each -> each.getBucket();
      case UploadName each -> each.getBucket();
      case UploadPartRequest each -> each.getHeader().getUpload().getBucket();
      case CopyPartRequest each -> each.getPart().getUpload().getBucket();
      case CompleteUpload each -> each.getUpload().getBucket();
      case ListPartsRequest each -> each.getUpload().getBucket();
      default -> "";
    };
  }

  private String volumeOfSession(long id) {
    int slot = Long.hashCode(id) & (CACHED_SESSIONS - 1);
    Session cached = sessions.get(slot);
    if (cached != null && cached.id() == id) {
      return cached.volume();
    }
    try (ReadView view = store.viewAtOnce()) {
      SessionRecord session = view == null ? null : VolumeQueries.session(view, id);
      if (session == null) {
        return "";
      }
      sessions.set(slot, new Session(id, session.getVolume()));
      return session.getVolume();
    } catch (StoreException _) {
      // The service reads the same row, and reports the failure.
      return "";
    }
  }
}
