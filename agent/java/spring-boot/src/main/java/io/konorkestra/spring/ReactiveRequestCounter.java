package io.konorkestra.spring;

import io.konorkestra.Konor;
import java.util.concurrent.atomic.AtomicInteger;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.server.reactive.HttpHandler;
import org.springframework.http.server.reactive.HttpHandlerDecoratorFactory;
import reactor.core.publisher.Mono;
import reactor.core.publisher.SignalType;

/** Counts WebFlux requests. Unlike a {@code WebFilter}, it sees the status that an exception handler sets. */
final class ReactiveRequestCounter implements HttpHandlerDecoratorFactory {
  private final Konor konor;
  private final IgnoredRequests ignored;

  ReactiveRequestCounter(Konor konor, IgnoredRequests ignored) {
    this.konor = konor;
    this.ignored = ignored;
  }

  @Override
  public HttpHandler apply(HttpHandler next) {
    return (request, response) -> {
      if (ignored.matches(request.getPath().pathWithinApplication().value(), request.getHeaders().getFirst("User-Agent")))
        return next.handle(request, response);
      // WebFlux exposes no trailers.
      if (GrpcCalls.isGrpc(request.getHeaders().getFirst("Content-Type"))) return next.handle(request, response);
      long revision = konor.snapshot().revision();
      // A servlet container recycles its response at the end, so the status is read at the commit.
      AtomicInteger sent = new AtomicInteger(500);
      response.beforeCommit(() -> Mono.fromRunnable(() -> {
        HttpStatusCode status = response.getStatusCode();
        sent.set(status == null ? 200 : status.value());
      }));
      return Mono.defer(() -> next.handle(request, response))
          .doFinally(signal -> konor.countResponse(signal == SignalType.ON_ERROR ? 500 : sent.get(), revision));
    };
  }
}
