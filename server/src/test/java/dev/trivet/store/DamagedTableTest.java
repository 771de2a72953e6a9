package dev.trivet.store;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A disk that gives back other bytes than were written into a table's file. */
final class DamagedTableTest {
  private static final byte[] KEY = "key".getBytes(UTF_8);

  /** Without repetitions: it stands in the file as it is. */
  private static final String VALUE = "0123456789abcdefghijklmnopqrstuvwxyz";

  private final List<TrivetException> told = new ArrayList<>();

  @TempDir Path folder;

  @BeforeEach
  void damageOneBit() throws IOException {
    try (Store store = Store.open(folder, StoreOptions.DEFAULT)) {
      Batch batch = store.begin();
      batch.put(Table.CURRENT, KEY, VALUE.getBytes(UTF_8));
      store.commit(batch, new LogPosition(1, 1));
    }
    try (var files = Files.newDirectoryStream(folder, "*.sst")) {
      for (Path file : files) {
        byte[] bytes = Files.readAllBytes(file);
        int at = new String(bytes, ISO_8859_1).indexOf(VALUE);
        if (at >= 0) {
          bytes[at] ^= 1;
          Files.write(file, bytes);
        }
      }
    }
  }

  @Test
  void damageIsReportedToTheOwnerWhenARowIsRead() {
    try (Store store = Store.open(folder, StoreOptions.DEFAULT, told::add);
        ReadView view = store.view()) {
      assertThatThrownBy(() -> view.get(Table.CURRENT, KEY)).isInstanceOf(StoreException.class);
    }

    assertDamageIsNamed();
  }

  @Test
  void damageIsReportedToTheOwnerWhenATableIsScanned() {
    try (Store store = Store.open(folder, StoreOptions.DEFAULT, told::add);
        ReadView view = store.view();
        Cursor cursor = view.scan(Table.CURRENT, new byte[0], null)) {
      assertThatThrownBy(cursor::next).isInstanceOf(StoreException.class);
    }

    assertDamageIsNamed();
  }

  private void assertDamageIsNamed() {
    assertThat(told)
        .singleElement()
        .returns(ErrorCode.DATA_CORRUPT, TrivetException::code)
        .extracting(Throwable::getMessage)
        .asString()
        .contains(folder.toString(), ".sst offset");
  }
}
