package dev.trivet.console;

import com.google.protobuf.ByteString;
import dev.trivet.client.TrivetClient;
import dev.trivet.proto.api.CloseSessionRequest;
import dev.trivet.proto.api.MutateRequest;
import dev.trivet.proto.api.OpenSessionRequest;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.files.MakeNode;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.files.Write;
import dev.trivet.proto.log.DescribeSession;
import java.time.Duration;

/** Holds a volume and writes small files to it, as a mount does. */
final class MountedFiles implements AutoCloseable {
  static final long ROOT = 1;
  static final String HOLDER = "web-1, console test";

  private final VolumesGrpc.VolumesBlockingStub volumes;
  private final long session;

  MountedFiles(TrivetClient client, String volume) {
    volumes = VolumesGrpc.newBlockingStub(client.channel());
    OpenSessionRequest request =
        OpenSessionRequest.newBuilder()
            .setVolume(volume)
            .setHolder(HOLDER)
            .setTtlMillis(Duration.ofHours(1).toMillis())
            .build();
    session = volumes.openSession(request).getSession().getSessionId();
  }

  /** Reports the containers of a service, as the Docker driver does. */
  void usedBy(String service, String... containers) {
    DescribeSession.Builder description = DescribeSession.newBuilder().setSessionId(session);
    for (String container : containers) {
      description.addWorkloadsBuilder().setService(service).setContainer(container);
    }
    var _ = volumes.describeSession(description.build());
  }

  long directory(long parent, String name) {
    return create(parent, ByteString.copyFromUtf8(name), 040755);
  }

  long file(long parent, String name) {
    return file(parent, ByteString.copyFromUtf8(name));
  }

  long file(long parent, ByteString name) {
    return create(parent, name, 0100644);
  }

  void write(long inode, String content) {
    write(inode, 0, content);
  }

  void write(long inode, long offset, String content) {
    ByteString data = ByteString.copyFromUtf8(content);
    Slice.Builder slice =
        Slice.newBuilder().setOffset(offset).setLength(data.size()).setInline(data);
    mutate(Operation.newBuilder().setWrite(Write.newBuilder().setInode(inode).addSlices(slice)));
  }

  long privateFile(long parent, String name, int uid) {
    MakeNode.Builder node =
        MakeNode.newBuilder()
            .setParent(parent)
            .setName(ByteString.copyFromUtf8(name))
            .setMode(0100600)
            .setUid(uid)
            .setGid(uid);
    return mutate(Operation.newBuilder().setMakeNode(node));
  }

  private long create(long parent, ByteString name, int mode) {
    MakeNode.Builder node = MakeNode.newBuilder().setParent(parent).setName(name).setMode(mode);
    return mutate(Operation.newBuilder().setMakeNode(node));
  }

  private long mutate(Operation.Builder operation) {
    MutateRequest request =
        MutateRequest.newBuilder().setSessionId(session).addOperations(operation).build();
    return volumes.mutate(request).getResults(0).getAttributes().getInode();
  }

  @Override
  public void close() {
    var _ = volumes.closeSession(CloseSessionRequest.newBuilder().setSessionId(session).build());
  }
}
