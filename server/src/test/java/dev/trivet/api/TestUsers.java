package dev.trivet.api;

import com.google.common.collect.Lists;
import dev.trivet.proto.etcd.AuthEnableRequest;
import dev.trivet.proto.etcd.AuthGrpc;
import dev.trivet.proto.etcd.AuthUserAddRequest;
import dev.trivet.proto.etcd.AuthUserGrantRoleRequest;
import dev.trivet.proto.etcd.AuthenticateRequest;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;

/** Users whose password is "secret-" and their name. */
public final class TestUsers {
  private TestUsers() {}

  /** Adds root and these users first. */
  public static void enableAuthentication(Channel node, String... users) {
    AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(node);
    for (String user : Lists.asList("root", users)) {
      var _ =
          auth.userAdd(
              AuthUserAddRequest.newBuilder().setName(user).setPassword("secret-" + user).build());
    }
    var _ =
        auth.userGrantRole(
            AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
    var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());
  }

  public static void grant(Channel root, String user, String role) {
    var _ =
        AuthGrpc.newBlockingStub(root)
            .userGrantRole(
                AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role).build());
  }

  public static String token(Channel node, String user) {
    return AuthGrpc.newBlockingStub(node)
        .authenticate(
            AuthenticateRequest.newBuilder().setName(user).setPassword("secret-" + user).build())
        .getToken();
  }

  /** A channel that is logged in. */
  public static Channel as(Channel node, String user) {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token(node, user));
    return ClientInterceptors.intercept(node, MetadataUtils.newAttachHeadersInterceptor(headers));
  }
}
