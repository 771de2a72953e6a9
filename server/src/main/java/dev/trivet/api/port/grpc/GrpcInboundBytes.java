package dev.trivet.api.port.grpc;

import dev.trivet.api.edge.SharedBudget;
import dev.trivet.api.port.limits.InboundLimits;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.AsciiString;
import java.util.Set;

/**
 * Charges the unparsed requests of one gRPC connection to the {@link InboundLimits budget}, and
 * resets a stream that exceeds it; the client sees RESOURCE_EXHAUSTED. HTTP/2 flow control does not
 * bound them, because gRPC returns the window while it assembles a message.
 *
 * <p>A complete request stays in direct memory until a thread has parsed it, which cannot be seen
 * here. So a large one is charged until its stream goes on or closes.
 *
 * <p>Confined to the connection's event loop.
 */
final class GrpcInboundBytes extends Http2FrameListenerDecorator {
  /** Each gRPC message starts with a flag byte and a four-byte length. */
  private static final int PREFIX_BYTES = 5;

  private static final int SMALL_REQUEST_BYTES = 16 << 10;

  /** Above the size of an upload's messages, so that a paused upload is not charged. */
  private static final int SMALL_STREAMED_BYTES = 512 << 10;

  private final Http2Connection connection;
  private final Http2Connection.PropertyKey key;
  private final SharedBudget.Account account;
  private final Set<AsciiString> singleRequestPaths;

  private GrpcInboundBytes(
      Http2ConnectionHandler http2, InboundLimits limits, Set<AsciiString> singleRequestPaths) {
    super(http2.decoder().frameListener());
    this.connection = http2.connection();
    this.key = connection.newKey();
    this.account = limits.newAccount();
    this.singleRequestPaths = singleRequestPaths;
  }

  /**
   * Call before the connection reads anything.
   *
   * @param singleRequestPaths the methods whose request gRPC holds until the client ends the stream
   */
  static void install(
      Http2ConnectionHandler http2, InboundLimits limits, Set<AsciiString> singleRequestPaths) {
    GrpcInboundBytes counter = new GrpcInboundBytes(http2, limits, singleRequestPaths);
    http2.decoder().frameListener(counter);
    http2
        .connection()
        .addListener(
            new Http2ConnectionAdapter() {
              @Override
              public void onStreamClosed(Http2Stream stream) {
                if (stream.getProperty(counter.key) instanceof Requests requests) {
                  requests.share.release();
                }
              }
            });
  }

  /** Netty's decoder calls only this overload. */
  @Override
  public void onHeadersRead(
      ChannelHandlerContext context,
      int streamId,
      Http2Headers headers,
      int dependency,
      short weight,
      boolean isExclusive,
      int padding,
      boolean isEnd)
      throws Http2Exception {
    Http2Stream stream = connection.stream(streamId);
    if (stream != null && stream.getProperty(key) == null) {
      CharSequence path = headers.path();
      boolean isSingle = path != null && singleRequestPaths.contains(AsciiString.of(path));
      stream.setProperty(key, new Requests(new InboundLimits.Share(account), isSingle));
    }
    super.onHeadersRead(
        context, streamId, headers, dependency, weight, isExclusive, padding, isEnd);
  }

  @Override
  public int onDataRead(
      ChannelHandlerContext context, int streamId, ByteBuf data, int padding, boolean isEnd)
      throws Http2Exception {
    Http2Stream stream = connection.stream(streamId);
    if (stream != null
        && stream.getProperty(key) instanceof Requests requests
        && !requests.share.resize(requests.heldAfter(data, isEnd))) {
      throw Http2Exception.streamError(
          streamId, Http2Error.ENHANCE_YOUR_CALM, "too many large requests at once");
    }
    return super.onDataRead(context, streamId, data, padding, isEnd);
  }

  /** Follows the message boundaries of one stream. */
  private static final class Requests {
    private final InboundLimits.Share share;
    private final boolean isSingle;
    private int prefixRead;

    /** Bytes that the current message still lacks, once its prefix is read. */
    private long missing;

    private long held;

    Requests(InboundLimits.Share share, boolean isSingle) {
      this.share = share;
      this.isSingle = isSingle;
    }

    /** Does not consume the data. */
    long heldAfter(ByteBuf data, boolean isEnd) {
      if (isSingle) {
        held += data.readableBytes();
        return isEnd && held <= SMALL_REQUEST_BYTES ? 0 : held;
      }
      int at = data.readerIndex();
      while (at < data.writerIndex()) {
        if (prefixRead < PREFIX_BYTES) {
          held = 0;
          missing = prefixRead == 0 ? 0 : (missing << Byte.SIZE) | data.getUnsignedByte(at);
          prefixRead++;
          at++;
        } else {
          int count = (int) Math.min(missing, data.writerIndex() - at);
          missing -= count;
          held += count;
          at += count;
        }
        if (prefixRead == PREFIX_BYTES && missing == 0) {
          prefixRead = 0;
          held = held <= SMALL_STREAMED_BYTES ? 0 : held;
        }
      }
      return held;
    }
  }
}
