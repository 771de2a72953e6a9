package dev.trivet.api.blobs;

import dev.trivet.api.edge.RequestStream;
import dev.trivet.errors.ErrorCode;
import org.jspecify.annotations.Nullable;

/** Receives a call that consists of a header and then data. Confined to its call. */
public abstract class ContentReceiver<Q, A> implements RequestStream.Receiver<Q, A> {
  /** Null until the header has arrived. */
  protected @Nullable ContentUpload content;

  protected final ContentUpload content() {
    if (content == null) {
      throw ErrorCode.INVALID_ARGUMENT.exception("the header comes before the data");
    }
    return content;
  }

  @Override
  public final void close() {
    if (content != null) {
      content.close();
    }
  }
}
