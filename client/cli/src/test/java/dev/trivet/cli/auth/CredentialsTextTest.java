package dev.trivet.cli.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.errors.TrivetException;
import dev.trivet.proto.accesskeys.ImportAccessKeyRequest;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class CredentialsTextTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "app\ns3/cr+et=",
        "\uFEFF app \r\n\r\ns3/cr+et=\r\n",
        "app s3/cr+et=",
        "app:s3/cr+et=",
        "# old\nexport AWS_SECRET_ACCESS_KEY='s3/cr+et=' # new\nexport AWS_ACCESS_KEY_ID=\"app\"",
        "[default]\naws_access_key_id = app\naws_secret_access_key = s3/cr+et=\nregion = x",
        "MINIO_ROOT_USER: app\nMINIO_ROOT_PASSWORD: s3/cr+et=",
        "Access Key: app\nSecret Key: s3/cr+et=\nExpiration: no-expiry",
        "{\"url\": \"x\", \"accessKey\": \"app\", \"secretKey\": \"s3/cr+et=\"}",
        "{\"AccessKey\": {\"AccessKeyId\": \"app\", \"SecretAccessKey\": \"s3/cr+et=\"}}",
        "Access key ID,Secret access key\r\napp,\"s3/cr+et=\"\r\n"
      })
  void theUsualFormsGiveTheSameKey(String text) {
    ImportAccessKeyRequest.Builder key = CredentialsText.parse(text);

    assertThat(List.of(key.getAccessKeyId(), key.getSecretAccessKey()))
        .containsExactly("app", "s3/cr+et=");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "hidden",
        "a hidden\nb hidden",
        "a:hidden\nb:hidden",
        "a\nhidden\nb",
        "{\"secretKey\": \"hidden",
        "secret_key=hidden\nregion=x",
        "access_key=a\nsecret_key=hidden\naccess_key=b",
        "access_key=a\nsecret_key=hidden\naws_session_token=t",
        "Access key ID,Secret access key"
      })
  void anythingElseIsRejectedWithoutQuotingIt(String text) {
    assertThatThrownBy(() -> CredentialsText.parse(text))
        .isInstanceOf(TrivetException.class)
        .hasMessageNotContaining("hidden");
  }

  @Test
  void aJsonErrorNamesItsPosition() {
    assertThatThrownBy(() -> CredentialsText.parse("{\n\"hidden\" 1}"))
        .hasMessageEndingWith("is not valid JSON at line 2 column 11");
  }
}
