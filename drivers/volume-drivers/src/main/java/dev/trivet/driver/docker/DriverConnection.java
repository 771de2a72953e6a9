package dev.trivet.driver.docker;

import com.google.gson.JsonParseException;
import dev.trivet.docker.http.Json;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Phaser;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One connection from the Docker daemon. Each call runs on a virtual thread, and nothing more is
 * read from the connection until its response is sent.
 */
final class DriverConnection extends SimpleChannelInboundHandler<FullHttpRequest> {
  private static final Logger LOG = LoggerFactory.getLogger(DriverConnection.class);
  private static final String CONTENT_TYPE = "application/vnd.docker.plugins.v1.1+json";

  /** Implements the calls. May block. */
  interface Handler {
    /** The response, or null if there is no such call. */
    @Nullable Json handle(String path, Json request);
  }

  private final Handler driver;
  private final Phaser calls;

  /**
   * @param calls has a party for each call, from its start until its response is sent
   */
  DriverConnection(Handler driver, Phaser calls) {
    this.driver = driver;
    this.calls = calls;
  }

  @Override
  protected void channelRead0(ChannelHandlerContext connection, FullHttpRequest request) {
    String path = request.uri();
    String body = request.content().toString(StandardCharsets.UTF_8);
    boolean isPost = request.method().equals(HttpMethod.POST);
    boolean staysOpen = HttpUtil.isKeepAlive(request);
    connection.channel().config().setAutoRead(false);
    calls.register();
    Thread.ofVirtual()
        .name("trivet-driver-call")
        .start(() -> send(connection, isPost ? handle(path, body) : null, staysOpen));
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext connection, Throwable cause) {
    LOG.debug("a connection from Docker failed", cause);
    var _ = connection.close();
  }

  private @Nullable Json handle(String path, String body) {
    Json request;
    try {
      request = body.isBlank() ? Json.object() : Json.parse(body);
    } catch (JsonParseException e) {
      return VolumeDriver.error("the call's body is not a JSON object: " + e.getMessage());
    }
    if (!request.element().isJsonObject()) {
      return VolumeDriver.error("the call's body is not a JSON object");
    }
    try {
      return driver.handle(path, request);
    } catch (RuntimeException e) {
      // Catches everything: without a response, the Docker daemon would wait forever.
      LOG.error("{} failed", path, e);
      return VolumeDriver.error("this is a bug, please report it: " + e);
    }
  }

  private void send(ChannelHandlerContext connection, @Nullable Json result, boolean staysOpen) {
    Json json = result == null ? VolumeDriver.error("there is no such call") : result;
    byte[] body = json.toString().getBytes(StandardCharsets.UTF_8);
    DefaultFullHttpResponse response =
        new DefaultFullHttpResponse(
            HttpVersion.HTTP_1_1,
            result == null ? HttpResponseStatus.NOT_FOUND : HttpResponseStatus.OK,
            Unpooled.wrappedBuffer(body));
    response.headers().set(HttpHeaderNames.CONTENT_TYPE, CONTENT_TYPE);
    response.headers().setInt(HttpHeaderNames.CONTENT_LENGTH, body.length);
    HttpUtil.setKeepAlive(response, staysOpen);
    var sent = connection.writeAndFlush(response).addListener(_ -> calls.arriveAndDeregister());
    if (staysOpen) {
      connection.channel().config().setAutoRead(true);
    } else {
      sent.addListener(ChannelFutureListener.CLOSE);
    }
  }
}
