package dev.trivet.cli.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.errors.TrivetException;
import dev.trivet.proto.accesskeys.ImportAccessKeyRequest;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class CredentialsTextTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "app\ns3/cr+et=",
        " app \r\n\r\ns3/cr+et=\r\n",
        "app s3/cr+et=",
        "# old\nexport AWS_SECRET_ACCESS_KEY='s3/cr+et=' # new\nexport AWS_ACCESS_KEY_ID=\"app\"",
        "[default]\naws_access_key_id = app\naws_secret_access_key = s3/cr+et=\nregion = x",
        "MINIO_ROOT_USER: app\nMINIO_ROOT_PASSWORD: s3/cr+et=",
        "Access Key: app\nSecret Key: s3/cr+et=\nExpiration: no-expiry",
        "{\"url\": \"x\", \"accessKey\": \"app\", \"secretKey\": \"s3/cr+et=\"}",
        "{\"AccessKey\": {\"AccessKeyId\": \"app\", \"SecretAccessKey\": \"s3/cr+et=\"}}",
        "Access key ID,Secret access key\r\napp,\"s3/cr+et=\"\r\n",
        "[old]\ntype = s3\naccess_key_id = app\nsecret_access_key = s3/cr+et=\nsse_kms_key_id = k",
        "Key name: shop\nKey ID: app\nSecret key: s3/cr+et=\nCan create buckets: false",
        "Access key ID;Secret access key\r\napp;s3/cr+et=",
        "environment:\n  - MINIO_ROOT_USER=app\n  - MINIO_ROOT_PASSWORD=s3/cr+et=\n  - A=${B}",
        "{\"aliases\": {\"local\": {\"accessKey\": \"\", \"secretKey\": \"\"}, \"old\": {\"accessKey\": \"app\", \"secretKey\": \"s3\\/cr+et=\"}}}",
        "{\"keys\": [{\"access_key\": \"app\", \"secret_key\": \"s3/cr+et=\"}], \"swift_keys\": []}"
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
        "Access key ID,Secret access key",
        "S3_SECRET=hidden-1\nS3_KEY=shop-of-ours-and-more",
        "S3_KEY=shop\nS3_SECRET=hidden-and-long",
        "shop\nS3_SECRET=hidden-and-long",
        "shop\nToken: hidden-and-long",
        "TOKEN: hidden-and-long",
        "bucket:shop:hidden-and-long",
        "shop hidden-and-long more",
        "https://hidden.example.com",
        "hidden-and-rather-long\nshopadmin",
        "hidden-twice\nhidden-twice",
        "access_key=shop\nsecret_key=hidden-1\nsecret_key=hidden-2",
        "access_key=shop\nsecret_key=\"hidden-1",
        "access_key=shop\nsecret_key=“hidden-1”",
        "access_key=shop\nsecret_key=hidden-1 region=x",
        "access_key=shop\nsecret_key=hidden-1;",
        "access_key=shop\nsecret_key=hidden$word",
        "access_key=shop\nsecret_key=\"hidden\\\"1\"",
        "access_key: shop\nsecret_key: 'hidden$$1'",
        "access_key: shop\nsecret_key: *hidden_anchor",
        "- MINIO_ROOT_USER=shop\n- MINIO_ROOT_PASSWORD=\"hidden-1\"",
        "kind: Secret\ndata:\n  accessKey: c2hvcA==\n  secretKey: hiddenAAAA==",
        "{\"accessKey\": \"a\", \"secretKey\": \"hidden-1\", \"secretKey\": \"hidden-2\"}",
        "{\"accessKey\": \"a\", \"secretKey\": \"hidden-1\"}\n{\"accessKey\": \"b\", \"secretKey\": \"hidden-2\"}"
      })
  void anythingElseIsRejectedWithoutQuotingIt(String text) {
    assertThatThrownBy(() -> CredentialsText.parse(text))
        .isInstanceOf(TrivetException.class)
        .hasMessageNotContaining("hidden");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "(redacted)",
        "[REDACTED]",
        "<secret>",
        "<your secret key>",
        "${MINIO_PASSWORD}",
        "${MINIO_PASSWORD:-fallback}",
        "$MINIO_PASSWORD",
        "$(cat key.txt)",
        "%MINIO_PASSWORD%",
        "{{ minio_password }}",
        "********",
        "****************Qx7f",
        "••••••••",
        "xxxxxxxx",
        "wJalr...EKEY",
        "YOUR-SECRET-KEY-HERE",
        "CHANGE_ME",
        "ENC[AES256_GCM,data:abc]",
        "op://vault/item/field",
        "/run/secrets/minio"
      })
  void aPlaceholderIsNoKeyInAnyForm(String value) {
    for (String form :
        List.of(
            "MINIO_ROOT_USER: app\nMINIO_ROOT_PASSWORD: %s",
            "AWS_ACCESS_KEY_ID='%s'\nAWS_SECRET_ACCESS_KEY=s3/cr+et=",
            "Key ID: app\nSecret key: %s",
            "Access key\tSecret key\napp\t%s",
            "{\"accessKey\": \"app\", \"secretKey\": \"%s\"}")) {
      assertThatThrownBy(() -> CredentialsText.parse(form.replace("%s", value)), form)
          .hasMessageContaining("placeholder")
          .hasMessageNotContaining(value);
    }
    assertThatThrownBy(() -> CredentialsText.parse("app\n" + value)).hasMessageNotContaining(value);
  }

  @ParameterizedTest
  @ValueSource(strings = {"// Production\n", "```json\n"})
  void textBeforeJsonIsNamedAsTheCause(String before) {
    assertThatThrownBy(() ->
            CredentialsText.parse(
                before + "{\"accessKey\": \"app\", \"secretKey\": \"s3/cr+et=\"}"))
        .hasMessageContaining("has text before its JSON");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"app\np4$s#w*rd(1", "{\"accessKey\": \"app\", \"secretKey\": \"p4$s#w*rd(1\"}"})
  void specialCharactersStayWhereNoProgramReplacesThem(String text) {
    assertThat(CredentialsText.parse(text).getSecretAccessKey()).isEqualTo("p4$s#w*rd(1");
  }
}
