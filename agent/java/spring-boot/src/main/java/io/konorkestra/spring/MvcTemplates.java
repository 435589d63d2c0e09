package io.konorkestra.spring;

import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.MappingMatch;
import org.springframework.web.method.HandlerMethod;
import org.springframework.web.servlet.HandlerInterceptor;
import org.springframework.web.servlet.HandlerMapping;
import org.springframework.web.servlet.function.HandlerFunction;

/** Passes a request's pattern to its counter before the handler runs. A forward or an error page replaces the pattern. */
final class MvcTemplates implements HandlerInterceptor {
  @Override
  public boolean preHandle(HttpServletRequest request, HttpServletResponse response, Object handler) {
    ServletRequestCounter.offerTemplate(request, templateOf(request, handler));
    return true;
  }

  private static String templateOf(HttpServletRequest request, Object handler) {
    // For another handler, such as a mapping's default one, the attribute may be the path with its IDs.
    if (!(handler instanceof HandlerMethod || handler instanceof HandlerFunction)) return "";
    if (!(request.getAttribute(HandlerMapping.BEST_MATCHING_PATTERN_ATTRIBUTE) instanceof String pattern)) return "";
    boolean hasPrefix = request.getHttpServletMapping().getMappingMatch() == MappingMatch.PATH;
    return hasPrefix ? request.getServletPath() + pattern : pattern;
  }
}
