package dev.trivet.chaos.large;

import com.google.protobuf.ByteString;
import dev.trivet.chaos.control.Processes;
import dev.trivet.client.TrivetClient;
import dev.trivet.proto.api.CloseSessionRequest;
import dev.trivet.proto.api.LookupRequest;
import dev.trivet.proto.api.MutateRequest;
import dev.trivet.proto.api.OpenSessionRequest;
import dev.trivet.proto.api.ReadDirectoryRequest;
import dev.trivet.proto.api.ReadFileRequest;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.blobs.ListRequest;
import dev.trivet.proto.blobs.Listing;
import dev.trivet.proto.files.DirectoryEntry;
import dev.trivet.proto.files.Slice;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Pattern;

/** Reads, checks and overwrites a {@link DataSet} through one node. */
final class DataClient implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int SAMPLES = 20;

  /** More than half of a directory's extent, so that the cleaner moves the rest. */
  private static final int OVERWRITTEN_PER_DIRECTORY = 125;

  private final DataSet data;
  private final String endpoint;
  private final TrivetClient client;
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  DataClient(DataSet data, String endpoint) {
    this.data = data;
    this.endpoint = endpoint;
    this.client = TrivetClient.builder(List.of(endpoint)).deadline(TIMEOUT).connect();
  }

  TrivetClient trivet() {
    return client;
  }

  boolean hasAllExtents() {
    return client.cluster().status().getMembersList().stream()
        .allMatch(member -> member.getIsReachable() && member.getMissingExtents() == 0);
  }

  /** Lists up to 1,000 objects from the middle of the bucket. */
  void listObjects() throws IOException {
    int middle = data.objects() / 2;
    Listing page =
        client
            .blobs()
            .listObjects(
                ListRequest.newBuilder()
                    .setBucket(DataSet.BUCKET)
                    .setAfterKey(DataSet.key(middle))
                    .setLimit(1000)
                    .build());
    require(page.getObjects(0).getKey().equals(DataSet.key(middle + 1)), "the listing");
  }

  void checkObjects() throws IOException {
    for (int i = 0; i < SAMPLES; i++) {
      int object = ThreadLocalRandom.current().nextInt(data.objects());
      checkObject(DataSet.key(object), DataSet.objectContent(object));
    }
  }

  void checkObject(String key, byte[] expected) throws IOException {
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    var _ = client.blobs().get(DataSet.BUCKET, key, content);
    require(Arrays.equals(content.toByteArray(), expected), "object " + key);
  }

  /** Checks files that are never overwritten, in the first volume or a copy of it. */
  void checkFiles(String volume) throws IOException {
    for (int i = 0; i < SAMPLES; i++) {
      int directory = i * data.directoriesPerVolume() / SAMPLES;
      long inode = files(volume, directory).getLast().getAttributes().getInode();
      ByteArrayOutputStream content = new ByteArrayOutputStream();
      volumes()
          .readFile(
              ReadFileRequest.newBuilder()
                  .setVolume(volume)
                  .setInode(inode)
                  .setLength(DataSet.ITEM_BYTES)
                  .build())
          .forEachRemaining(part -> content.writeBytes(part.getData().toByteArray()));
      byte[] all = DataSet.directoryContent(0, directory);
      require(
          Arrays.equals(
              content.toByteArray(),
              Arrays.copyOfRange(all, all.length - DataSet.ITEM_BYTES, all.length)),
          "inode " + inode + " of " + volume);
    }
  }

  /**
   * Overwrites 1% of all files, spread over the first volume.
   *
   * @return the live bytes in the extents that are now less than half live
   */
  long overwrite() {
    String volume = DataSet.volume(0);
    long session =
        volumes()
            .openSession(
                OpenSessionRequest.newBuilder().setVolume(volume).setTtlMillis(3_600_000).build())
            .getSession()
            .getSessionId();
    int directories =
        Math.ceilDiv((data.items() - data.objects()) / 100, OVERWRITTEN_PER_DIRECTORY);
    for (int i = 0; i < directories; i++) {
      MutateRequest.Builder request = MutateRequest.newBuilder().setSessionId(session);
      Slice.Builder content =
          Slice.newBuilder().setInline(ByteString.copyFrom(DataSet.objectContent(i)));
      files(volume, i * (data.directoriesPerVolume() / directories)).stream()
          .limit(OVERWRITTEN_PER_DIRECTORY)
          .forEach(file ->
              request.addOperations(
                  DataWriter.wholeFile(file.getAttributes().getInode(), content)));
      var _ = volumes().mutate(request.build());
    }
    var _ = volumes().closeSession(CloseSessionRequest.newBuilder().setSessionId(session).build());
    return (long) directories
        * (DataSet.FILES_PER_DIRECTORY - OVERWRITTEN_PER_DIRECTORY)
        * DataSet.ITEM_BYTES;
  }

  /** Calls a method as the console's pages do. */
  void console(String method, String json) throws IOException, InterruptedException {
    var _ =
        send(
            request("/ui/api/" + method)
                .header("X-Trivet-Console", "1")
                .POST(HttpRequest.BodyPublishers.ofString(json)));
  }

  double metric(String name) throws IOException, InterruptedException {
    return Processes.number(
        Pattern.compile("(?m)^" + name + " (\\S+)$"), send(request("/metrics")));
  }

  private List<DirectoryEntry> files(String volume, int directory) {
    long inode =
        volumes()
            .lookup(
                LookupRequest.newBuilder()
                    .setVolume(volume)
                    .setParent(1)
                    .setName(ByteString.copyFromUtf8(DataSet.name(directory)))
                    .build())
            .getAttributes()
            .getInode();
    return volumes()
        .readDirectory(
            ReadDirectoryRequest.newBuilder()
                .setVolume(volume)
                .setInode(inode)
                .setLimit(DataSet.FILES_PER_DIRECTORY)
                .build())
        .getEntriesList();
  }

  private VolumesGrpc.VolumesBlockingStub volumes() {
    return VolumesGrpc.newBlockingStub(client.channel()).withDeadlineAfter(TIMEOUT);
  }

  private HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create("http://" + endpoint + path)).timeout(TIMEOUT);
  }

  private String send(HttpRequest.Builder request) throws IOException, InterruptedException {
    HttpResponse<String> response =
        http.send(request.build(), HttpResponse.BodyHandlers.ofString());
    if (response.statusCode() != 200) {
      throw new IOException(response + ": " + response.body());
    }
    return response.body();
  }

  private static void require(boolean isRight, String what) throws IOException {
    if (!isRight) {
      throw new IOException(what + " differs from what was written");
    }
  }

  @Override
  public void close() {
    http.close();
    client.close();
  }
}
