package dev.trivet.api.port;

import dev.trivet.api.port.http.CrossOrigin;
import dev.trivet.api.port.http.HttpHandler;
import dev.trivet.api.port.http.StreamingHttpHandler;
import dev.trivet.peer.frames.FrameService;
import io.grpc.BindableService;
import io.grpc.ServerInterceptor;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The services and handlers of a port.
 *
 * @param interceptors for gRPC calls, in the order in which they are called
 * @param handlers by path; a path that ends in a slash is a prefix, and the longest match wins
 * @param conversations streaming handlers by path, which take precedence over the handlers
 * @param origins the origins of web pages that may read HTTP responses
 * @param frameService null if framed connections are not served
 */
public record PortServices(
    List<BindableService> services,
    List<ServerInterceptor> interceptors,
    Map<String, HttpHandler> handlers,
    Map<String, StreamingHttpHandler> conversations,
    CrossOrigin origins,
    @Nullable FrameService frameService) {
  public PortServices {
    services = List.copyOf(services);
    interceptors = List.copyOf(interceptors);
    handlers = Map.copyOf(handlers);
    conversations = Map.copyOf(conversations);
  }

  /** Without framed connections. */
  public PortServices(
      List<BindableService> services,
      List<ServerInterceptor> interceptors,
      Map<String, HttpHandler> handlers,
      Map<String, StreamingHttpHandler> conversations,
      CrossOrigin origins) {
    this(services, interceptors, handlers, conversations, origins, (FrameService) null);
  }

  /** For no web page. */
  public PortServices(
      List<BindableService> services,
      List<ServerInterceptor> interceptors,
      Map<String, HttpHandler> handlers,
      Map<String, StreamingHttpHandler> conversations) {
    this(services, interceptors, handlers, conversations, CrossOrigin.NONE);
  }

  /** A copy with one more gRPC service. */
  public PortServices with(BindableService service) {
    List<BindableService> all = new ArrayList<>(services);
    all.add(service);
    return new PortServices(all, interceptors, handlers, conversations, origins, frameService);
  }

  /** A copy with one more HTTP handler. */
  public PortServices with(String path, HttpHandler handler) {
    Map<String, HttpHandler> all = new HashMap<>(handlers);
    all.put(path, handler);
    return new PortServices(services, interceptors, all, conversations, origins, frameService);
  }

  /** A copy that allows web pages of these origins. */
  public PortServices to(CrossOrigin pages) {
    return new PortServices(services, interceptors, handlers, conversations, pages, frameService);
  }

  /** A copy that serves framed connections. */
  public PortServices withFrames(FrameService service) {
    return new PortServices(services, interceptors, handlers, conversations, origins, service);
  }
}
