package dev.trivet.cli.output;

import dev.trivet.client.ByteSize;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Rows of text in aligned columns, two spaces apart. */
public final class Table {
  private final List<List<String>> rows = new ArrayList<>();
  private int[] widths;

  public Table(String... titles) {
    rows.add(new ArrayList<>(List.of(titles)));
    widths = new int[titles.length];
  }

  /** The cell of a quota, where 0 stands for none. */
  public static String limit(long bytes) {
    return bytes == 0 ? "none" : ByteSize.format(bytes);
  }

  /** A row has as many cells as there are titles. */
  public void row(Object... cells) {
    if (cells.length != widths.length) {
      throw new IllegalArgumentException(cells.length + " cells for " + widths.length + " columns");
    }
    List<String> row = new ArrayList<>();
    for (Object cell : cells) {
      row.add(cell.toString());
    }
    rows.add(row);
  }

  /** Prints the rows so far and forgets them. Later rows get columns that are at least as wide. */
  public void flush(Output output) {
    print(output);
    rows.clear();
  }

  /** Appends a column, with one cell for each row. */
  public void column(String title, List<String> cells) {
    rows.getFirst().add(title);
    for (int row = 1; row < rows.size(); row++) {
      rows.get(row).add(cells.get(row - 1));
    }
    widths = Arrays.copyOf(widths, widths.length + 1);
  }

  public void print(Output output) {
    for (List<String> row : rows) {
      for (int column = 0; column < widths.length; column++) {
        widths[column] = Math.max(widths[column], row.get(column).length());
      }
    }
    for (List<String> row : rows) {
      StringBuilder line = new StringBuilder();
      for (int column = 0; column < widths.length; column++) {
        String cell = row.get(column);
        line.append(cell).append(" ".repeat(widths[column] + 2 - cell.length()));
      }
      output.line(line.toString().stripTrailing());
    }
  }
}
