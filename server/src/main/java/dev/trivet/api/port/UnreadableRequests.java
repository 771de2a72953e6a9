package dev.trivet.api.port;

import static java.util.Objects.requireNonNull;

import com.google.common.io.ByteStreams;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Message;
import dev.trivet.api.edge.ProtobufOverhead;
import dev.trivet.api.edge.RequestMemory;
import dev.trivet.api.edge.SharedBudget;
import dev.trivet.api.edge.Statuses;
import dev.trivet.api.port.limits.InboundLimits;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import io.grpc.Attributes;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.KnownLength;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerTransportFilter;
import io.grpc.ServiceDescriptor;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Parses gRPC requests within the {@link RequestMemory}, and returns a specific error for one that
 * is rejected. gRPC would report an application failure, because it parses requests where no
 * interceptor sees the exception.
 *
 * <p>Parsing therefore does not fail here. It returns a placeholder message and leaves the error
 * for this interceptor, which is the last to run on the same thread. {@link Shares} is the first.
 */
final class UnreadableRequests implements ServerInterceptor {
  private static final ThreadLocal<@Nullable TrivetException> FAILURE = new ThreadLocal<>();
  private static final ThreadLocal<RequestMemory.@Nullable Share> SHARE = new ThreadLocal<>();

  /** Wraps a service so that its requests are parsed in this way. */
  static ServerServiceDefinition readable(ServerServiceDefinition service) {
    List<ServerMethodDefinition<?, ?>> methods =
        service.getMethods().stream()
            .<ServerMethodDefinition<?, ?>>map(UnreadableRequests::readable)
            .toList();
    ServiceDescriptor.Builder descriptor =
        ServiceDescriptor.newBuilder(service.getServiceDescriptor().getName())
            .setSchemaDescriptor(service.getServiceDescriptor().getSchemaDescriptor());
    methods.forEach(method -> descriptor.addMethod(method.getMethodDescriptor()));
    ServerServiceDefinition.Builder builder = ServerServiceDefinition.builder(descriptor.build());
    methods.forEach(builder::addMethod);
    return builder.build();
  }

  private static <Q, A> ServerMethodDefinition<Q, A> readable(ServerMethodDefinition<Q, A> method) {
    MethodDescriptor<Q, A> descriptor = method.getMethodDescriptor();
    return descriptor.getRequestMarshaller() instanceof PrototypeMarshaller<Q> marshaller
            && marshaller.getMessagePrototype() instanceof Message prototype
        ? ServerMethodDefinition.create(
            descriptor.toBuilder(
                    new Reading<>(
                        marshaller, prototype, descriptor.getType().clientSendsOneMessage()),
                    descriptor.getResponseMarshaller())
                .build(),
            method.getServerCallHandler())
        : method;
  }

  /**
   * @param isSingle whether the call keeps its only request. The services of streams limit the
   *     bytes that they keep
   */
  private record Reading<Q>(PrototypeMarshaller<Q> marshaller, Message prototype, boolean isSingle)
      implements PrototypeMarshaller<Q> {

    @Override
    public InputStream stream(Q request) {
      return marshaller.stream(request);
    }

    @Override
    @SuppressWarnings("unchecked") // A marshaller is for messages of its prototype's type.
    public Q parse(InputStream stream) {
      RequestMemory.Share share = RequestMemory.PROCESS.newShare();
      SHARE.set(share);
      try {
        return (Q) parse(stream, share);
      } catch (TrivetException e) {
        FAILURE.set(e);
      } catch (IOException e) {
        FAILURE.set(ProtobufOverhead.unreadable(e));
      } catch (StatusRuntimeException e) {
        FAILURE.set(
            ErrorCode.REQUEST_TOO_LARGE.exception("the decompressed request is too large", e));
      }
      share.close();
      return (Q) prototype;
    }

    private Message parse(InputStream stream, RequestMemory.Share share) throws IOException {
      byte[] bytes;
      if (stream instanceof KnownLength) {
        share.resize(stream.available());
        bytes = new byte[stream.available()];
        ByteStreams.readFully(stream, bytes);
      } else {
        share.resize(InboundLimits.MAX_BODY_BYTES);
        bytes = stream.readAllBytes();
      }
      int overhead =
          ProtobufOverhead.of(
              prototype.getDescriptorForType(),
              bytes.length,
              () -> CodedInputStream.newInstance(bytes));
      share.resize((long) bytes.length + overhead);
      CodedInputStream in = CodedInputStream.newInstance(bytes);
      in.setRecursionLimit(ProtobufOverhead.MAX_DEPTH);
      Message request = prototype.getParserForType().parseFrom(in);
      in.checkLastTagWas(0);
      if (!isSingle) {
        share.resize(overhead);
      }
      return request;
    }

    @Override
    public @Nullable Q getMessagePrototype() {
      return marshaller.getMessagePrototype();
    }

    @Override
    public Class<Q> getMessageClass() {
      return marshaller.getMessageClass();
    }
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
      private boolean isRejected;

      @Override
      public void onMessage(Q message) {
        TrivetException unreadable = FAILURE.get();
        if (unreadable == null) {
          super.onMessage(message);
          return;
        }
        isRejected = true;
        Statuses.close(call, unreadable);
      }

      @Override
      public void onHalfClose() {
        if (!isRejected) {
          super.onHalfClose();
        }
      }

      @Override
      public void onComplete() {
        if (isRejected) {
          // The service did not end the call itself, and must release its resources.
          super.onCancel();
        } else {
          super.onComplete();
        }
      }
    };
  }

  /**
   * Releases a request's share when a stream's service has handled it, or at the end of any other
   * call. It must come before every interceptor that may reject a call, to see all messages.
   */
  static final class Shares extends ServerTransportFilter implements ServerInterceptor {
    private static final Attributes.Key<SharedBudget.Account> ACCOUNT =
        Attributes.Key.create("request memory");

    @Override
    public Attributes transportReady(Attributes attributes) {
      return attributes.toBuilder().set(ACCOUNT, RequestMemory.PROCESS.newAccount()).build();
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
      boolean isSingle = call.getMethodDescriptor().getType().clientSendsOneMessage();
      return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
        private RequestMemory.@Nullable Share kept;

        @Override
        public void onMessage(Q message) {
          RequestMemory.Share share = SHARE.get();
          SHARE.remove();
          // The parser does not know the connection.
          if (share != null && !share.moveTo(requireNonNull(call.getAttributes().get(ACCOUNT)))) {
            FAILURE.set(RequestMemory.exhausted());
          }
          if (isSingle && kept == null) {
            kept = share;
            share = null;
          }
          try (RequestMemory.Share _ = share) {
            super.onMessage(message);
          } finally {
            FAILURE.remove();
          }
        }

        @Override
        public void onComplete() {
          try (RequestMemory.Share _ = kept) {
            super.onComplete();
          }
        }

        @Override
        public void onCancel() {
          try (RequestMemory.Share _ = kept) {
            super.onCancel();
          }
        }
      };
    }
  }
}
