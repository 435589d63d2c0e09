package io.konorkestra.spring;

import io.konorkestra.Konor;
import java.util.concurrent.atomic.AtomicBoolean;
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
      long revision = konor.snapshot().revision();
      // A servlet container recycles its response at the end, so the status is read at the commit.
      AtomicBoolean ok = new AtomicBoolean();
      response.beforeCommit(() -> Mono.fromRunnable(() -> {
        HttpStatusCode status = response.getStatusCode();
        ok.set(status == null || status.value() < 500);
      }));
      return Mono.defer(() -> next.handle(request, response))
          .doFinally(signal -> konor.countRequest(ok.get() && signal != SignalType.ON_ERROR, revision));
    };
  }
}
