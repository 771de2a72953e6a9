package dev.trivet.chaos.report;

import java.util.List;

/**
 * The samples of one quantity during a run. The first third of the run is a warm-up, and the
 * medians of the other two are compared.
 *
 * @param quantity with its unit
 * @param subject what was sampled, such as a node
 * @param isThroughput whether a fall is bad, instead of a rise
 */
public record Trend(String quantity, String subject, boolean isThroughput, List<Point> points) {
  /** Steady growth from zero would be 0.67. */
  static final double MAX_CHANGE = 0.2;

  /** A value, and its time since the start of the run. */
  public record Point(double seconds, double value) {}

  public Trend {
    points = List.copyOf(points);
  }

  /** The median in third 1, 2 or 3 of the run; NaN without samples. */
  double median(int third, double lengthSeconds) {
    double[] values =
        points.stream()
            .filter(point -> Math.ceil(3 * point.seconds() / lengthSeconds) == third)
            .mapToDouble(Point::value)
            .sorted()
            .toArray();
    return values.length == 0
        ? Double.NaN
        : (values[(values.length - 1) / 2] + values[values.length / 2]) / 2;
  }

  /** False also if a third has no samples, or if there was no throughput. */
  public boolean levelsOff(double lengthSeconds) {
    double before = median(2, lengthSeconds);
    double after = median(3, lengthSeconds);
    return isThroughput ? after > before * (1 - MAX_CHANGE) : after <= before * (1 + MAX_CHANGE);
  }

  public String describe(double lengthSeconds) {
    return "%s (%s): %s in the second third, %s in the last"
        .formatted(
            quantity,
            subject,
            Markup.number(median(2, lengthSeconds)),
            Markup.number(median(3, lengthSeconds)));
  }
}
