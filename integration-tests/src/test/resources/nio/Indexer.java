import java.net.URI;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.apache.lucene.document.Field;
import org.apache.lucene.document.StringField;
import org.apache.lucene.document.TextField;
import org.apache.lucene.index.IndexWriter;
import org.apache.lucene.index.IndexWriterConfig;
import org.apache.lucene.store.NIOFSDirectory;

/** Commits batches of 200 documents, each with a zip file, until it is killed. */
public final class Indexer {
  public static void main(String[] arguments) throws Exception {
    System.out.println(
        "Java " + Runtime.version().feature() + " as " + System.getProperty("user.name"));
    try (FileSystem volume = FileSystems.newFileSystem(URI.create(arguments[0]), Map.of());
        IndexWriter index =
            new IndexWriter(new NIOFSDirectory(volume.getPath("/index")), new IndexWriterConfig());
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int number = 0; ; number++) {
        String batch = Integer.toString(number);
        // Lucene commits inside monitors, which pins the carrier of a virtual thread.
        threads.submit(() -> commit(index, batch)).get();
        Path archive = volume.getPath(batch + ".zip");
        try (FileSystem zip = FileSystems.newFileSystem(archive, Map.of("create", true))) {
          Files.writeString(zip.getPath("batch"), "batch " + batch);
        }
        try (FileChannel channel = FileChannel.open(archive)) {
          channel.force(true);
        }
        System.out.println("committed " + batch);
      }
    }
  }

  private static long commit(IndexWriter index, String batch) throws Exception {
    Random random = new Random(batch.hashCode());
    for (int i = 0; i < 200; i++) {
      String words = random.ints(100, 0, 50_000).boxed().toList().toString();
      index.addDocument(
          List.of(
              new StringField("batch", batch, Field.Store.YES),
              new TextField("text", words, Field.Store.YES)));
    }
    return index.commit();
  }
}
