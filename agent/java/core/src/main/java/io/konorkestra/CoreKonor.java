package io.konorkestra;

import io.konorkestra.RequestCounts.Origin;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The part of a client that is the same with and without an agent. */
abstract class CoreKonor implements Konor {
  abstract ClientCore core();

  /** Adds to the process's total. The duration may be null. */
  abstract void count(long revision, Origin origin, RequestResult result, Duration duration);

  /** Does not add to the process's total. Asks for the name only while routes are counted. */
  abstract void countRoute(long revision, Supplier<RouteName> name, RequestResult result);

  @Override
  public Snapshot snapshot() {
    return core().snapshot();
  }

  @Override
  public Health health() {
    Snapshot now = snapshot();
    ClientCore.Tally tally = core().tally();
    return new Health(!now.stale(), now.stale(), core().staleSince(), now.revision(), null, tally.applied(), tally.rejected(),
        tally.changedAt());
  }

  @Override
  public <R extends Record> R as(Class<R> type) {
    return core().as(type);
  }

  @Override
  public Runnable onPrepare(Listener listener) {
    return core().onPrepare(listener);
  }

  @Override
  public Runnable onChange(Listener listener) {
    return core().listeners().onChange(listener);
  }

  @Override
  public Runnable onStale(Consumer<Boolean> listener) {
    return core().onStale(listener);
  }

  @Override
  public void countRequest(boolean ok, String route) {
    if (route == null || route.isEmpty()) countRequest(ok);
    else countRoute(snapshot().revision(), () -> RouteName.given(route), RequestResult.of(ok));
  }

  @Override
  public void countRequest(boolean ok, long revision) {
    countRequest(ok, revision, null);
  }

  @Override
  public void countRequest(boolean ok, long revision, Duration duration) {
    count(revision, Origin.MANUAL, RequestResult.of(ok), duration);
  }

  @Override
  public void countResponse(int status, long revision) {
    countResponse(status, revision, null);
  }

  @Override
  public void countResponse(int status, long revision, Duration duration) {
    count(revision, Origin.HTTP, RequestResult.ofHttp(status), duration);
  }

  @Override
  public void countResponse(int status, long revision, String method, String path, String template) {
    countResponse(status, revision, method, path, template, null);
  }

  @Override
  public void countResponse(int status, long revision, String method, String path, String template, Duration duration) {
    countResponse(status, revision, duration);
    countRoute(revision, () -> RouteName.ofHttp(method, path, template), RequestResult.ofHttp(status));
  }

  @Override
  public void countGrpcCall(int code, long revision) {
    count(revision, Origin.GRPC, RequestResult.ofGrpc(code), null);
  }

  @Override
  public void countGrpcCall(int code, long revision, String method) {
    countGrpcCall(code, revision, method, null);
  }

  @Override
  public void countGrpcCall(int code, long revision, String method, Duration duration) {
    count(revision, Origin.GRPC, RequestResult.ofGrpc(code), duration);
    countRoute(revision, () -> RouteName.ofGrpc(method), RequestResult.ofGrpc(code));
  }
}
