package dev.trivet.files.cache;

import dev.trivet.proto.api.ReadDirectoryResponse;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.sharing.ReadSharedRequest;
import dev.trivet.proto.sharing.ReadSharedResponse;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Serves the cache's reads on a volume without a feed. */
record SourceReads(MetadataSource source)
    implements Function<ReadSharedRequest.Builder, ReadSharedResponse> {
  @Override
  public ReadSharedResponse apply(ReadSharedRequest.Builder request) {
    long inode = request.getInode();
    return switch (request.getQueryCase()) {
      case QUERY_NOT_SET -> responseWith(source.attributes(inode));
      case NAME -> responseWith(source.lookup(inode, request.getName()));
      case XATTRS ->
          ReadSharedResponse.newBuilder().setXattrs(source.xattrs(inode).toMessage()).build();
      case LIST_AFTER -> {
        ReadDirectoryResponse page = source.list(inode, request.getListAfter(), Loader.PAGE_NAMES);
        yield ReadSharedResponse.newBuilder()
            .addAllEntries(page.getEntriesList())
            .setParent(page.getParent())
            .setMore(page.getMore())
            .build();
      }
    };
  }

  private static ReadSharedResponse responseWith(@Nullable Attributes found) {
    return found == null
        ? ReadSharedResponse.getDefaultInstance()
        : ReadSharedResponse.newBuilder().setAttributes(found).build();
  }
}
