package dev.trivet.api.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.trivet.api.s3.http.RawConnection;
import dev.trivet.foreign.TestCertificates;
import dev.trivet.peer.tls.Certificates;
import dev.trivet.peer.tls.TlsFiles;
import io.grpc.TlsChannelCredentials;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.InstantSource;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.services.s3.S3Client;

@Tag("system")
final class S3TlsTest {
  @TempDir private Path directory;

  private Certificates certificates;
  private TrustManager[] trust;

  @BeforeEach
  void createCertificates() throws Exception {
    TestCertificates authority = new TestCertificates(directory, "ca").sign("n1");
    certificates =
        Certificates.read(
            new TlsFiles(authority.certificate("n1"), authority.key("n1"), null),
            InstantSource.system());
    trust = trusting(authority.authority());
  }

  @Test
  void aNodeWithACertificateServesS3OnlyOverTls() throws Exception {
    byte[] bytes = S3Node.randomBytes(1_000_000);

    try (S3Node node = startNode();
        S3Client s3 =
            node.builder()
                .httpClientBuilder(
                    UrlConnectionHttpClient.builder().tlsTrustManagersProvider(() -> trust))
                .build()) {
      s3.createBucket(create -> create.bucket("secure"));
      s3.putObject(put -> put.bucket("secure").key("k"), RequestBody.fromBytes(bytes));

      assertThat(s3.getObjectAsBytes(get -> get.bucket("secure").key("k")).asByteArray())
          .isEqualTo(bytes);
      assertThrows(IOException.class, () -> RawConnection.request(node.port(), "GET /", ""));
    }
  }

  /** As curl and Go's HTTP client do. */
  @Test
  void aClientThatAlsoOffersHttp2GetsHttp1() throws Exception {
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, trust, null);

    try (S3Node node = startNode();
        SSLSocket socket =
            (SSLSocket)
                context
                    .getSocketFactory()
                    .createSocket(InetAddress.getLoopbackAddress(), node.port())) {
      SSLParameters parameters = socket.getSSLParameters();
      parameters.setApplicationProtocols(new String[] {"h2", "http/1.1"});
      socket.setSSLParameters(parameters);
      socket.startHandshake();

      assertThat(socket.getApplicationProtocol()).isEqualTo("http/1.1");
    }
  }

  private S3Node startNode() throws Exception {
    return new S3Node(
        directory, certificates, TlsChannelCredentials.newBuilder().trustManager(trust).build());
  }

  private static TrustManager[] trusting(Path authority) throws Exception {
    KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null, null);
    try (InputStream pem = Files.newInputStream(authority)) {
      store.setCertificateEntry(
          "ca", CertificateFactory.getInstance("X.509").generateCertificate(pem));
    }
    TrustManagerFactory factory =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init(store);
    return factory.getTrustManagers();
  }
}
