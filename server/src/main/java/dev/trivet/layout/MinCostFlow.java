package dev.trivet.layout;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/** A maximum flow of minimum cost, by successive shortest paths (Bellman-Ford). Single use. */
final class MinCostFlow {
  private static final int UNREACHED = Integer.MAX_VALUE;

  private final List<Vertex> vertices = new ArrayList<>();
  final Vertex source = addVertex();
  final Vertex sink = addVertex();

  static final class Vertex {
    /** Both the edges that leave it and those that enter it. */
    private final List<Edge> edges = new ArrayList<>();

    private int distance;
    private boolean isMarked;
  }

  static final class Edge {
    private final Vertex from;
    private final Vertex to;
    private final int capacity;
    private final int cost;
    private int flow;

    private Edge(Vertex from, Vertex to, int capacity, int cost) {
      this.from = from;
      this.to = to;
      this.capacity = capacity;
      this.cost = cost;
    }

    boolean isUsed() {
      return flow > 0;
    }

    private Vertex opposite(Vertex end) {
      return end.equals(from) ? to : from;
    }

    /** The opposite end's distance by way of this edge, in the residual graph. */
    private int distanceVia(Vertex end) {
      if (end.equals(from)) {
        return flow < capacity ? end.distance + cost : UNREACHED;
      }
      return flow > 0 ? end.distance - cost : UNREACHED;
    }
  }

  Vertex addVertex() {
    vertices.add(new Vertex());
    return vertices.getLast();
  }

  /** The cost must not be negative. Among equally cheap paths, earlier edges are tried first. */
  Edge addEdge(Vertex from, Vertex to, int capacity, int cost) {
    Edge edge = new Edge(from, to, capacity, cost);
    from.edges.add(edge);
    to.edges.add(edge);
    return edge;
  }

  void solve() {
    while (findDistances()) {
      source.isMarked = true;
      // One unit per edge and round, which spreads the expensive paths over the source's edges.
      for (Edge edge : source.edges) {
        var _ = push(source, edge);
      }
    }
  }

  /** Returns whether the sink can be reached. Leaves no vertex marked. */
  private boolean findDistances() {
    for (Vertex vertex : vertices) {
      vertex.distance = UNREACHED;
      vertex.isMarked = false;
    }
    source.distance = 0;
    ArrayDeque<Vertex> queue = new ArrayDeque<>(List.of(source));
    while (!queue.isEmpty()) {
      Vertex vertex = queue.remove();
      vertex.isMarked = false;
      for (Edge edge : vertex.edges) {
        Vertex next = edge.opposite(vertex);
        if (edge.distanceVia(vertex) < next.distance) {
          next.distance = edge.distanceVia(vertex);
          if (!next.isMarked) {
            next.isMarked = true;
            queue.add(next);
          }
        }
      }
    }
    return sink.distance != UNREACHED;
  }

  /** Sends one unit over an edge and on along a shortest path. */
  private boolean push(Vertex vertex, Edge edge) {
    Vertex next = edge.opposite(vertex);
    int distance = edge.distanceVia(vertex);
    if (distance == UNREACHED || distance != next.distance || next.isMarked || !pushOn(next)) {
      return false;
    }
    edge.flow += vertex.equals(edge.from) ? 1 : -1;
    return true;
  }

  /** A dead end stays marked for the rest of the round. */
  private boolean pushOn(Vertex vertex) {
    if (vertex.equals(sink)) {
      return true;
    }
    vertex.isMarked = true;
    for (Edge edge : vertex.edges) {
      if (push(vertex, edge)) {
        vertex.isMarked = false;
        return true;
      }
    }
    return false;
  }
}
