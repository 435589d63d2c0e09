package io.konorkestra.openfeature;

import static io.konorkestra.openfeature.RuleValues.isAtMost;
import static io.konorkestra.openfeature.RuleValues.isEqual;
import static io.konorkestra.openfeature.RuleValues.isLess;
import static io.konorkestra.openfeature.RuleValues.isSame;
import static io.konorkestra.openfeature.RuleValues.isTruthy;
import static io.konorkestra.openfeature.RuleValues.listOf;
import static io.konorkestra.openfeature.RuleValues.mismatch;
import static io.konorkestra.openfeature.RuleValues.numberOf;
import static io.konorkestra.openfeature.RuleValues.numberOfItem;
import static io.konorkestra.openfeature.RuleValues.parseNumber;
import static io.konorkestra.openfeature.RuleValues.textOf;
import static io.konorkestra.openfeature.RuleValues.trimmed;

import dev.openfeature.sdk.exceptions.ParseError;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.DoubleBinaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Evaluates JsonLogic with the results of flagd, and throws {@code ParseError} where flagd fails. The JsonLogic engine
 * of flagd's Java library converts types differently. {@code agent/conformance/flags} compares all languages with flagd.
 *
 * @param data the context, or the current item of a list
 * @param outer the scope around {@code filter}, {@code all}, {@code none} or {@code some}, which takes precedence
 */
record RuleScope(Object data, RuleScope outer) {
  /** The rule and the data must be results of {@link RuleValues#plain}. */
  Object evaluate(Object rule) {
    if (rule instanceof String || rule instanceof TextList) return rule;
    if (rule instanceof List<?> list) {
      List<Object> values = new ArrayList<>(list.size());
      for (Object item : list) values.add(evaluate(item));
      return values;
    }
    if (!(rule instanceof Map<?, ?> map) || map.size() != 1) return rule;
    String operator = String.valueOf(map.keySet().iterator().next());
    Object given = map.get(operator);
    return switch (operator) {
      case "var" -> isItemPath(given) ? lookUp(given) : variable(evaluate(given));
      case "if" -> choose(listOf(given));
      case "and", "or" -> firstThatIs(operator.equals("or"), listOf(given));
      case "map", "filter", "all", "some", "none", "reduce" -> iterate(operator, listOf(given));
      default -> {
        Object args = evaluate(given);
        yield apply(operator, args instanceof List<?> list ? list : Collections.singletonList(args));
      }
    };
  }

  private static boolean isItemPath(Object given) {
    return given instanceof String path && (path.isEmpty() || path.startsWith("."));
  }

  /** flagd replaces a variable by a constant if the outer data has it. Any other rule gives null. */
  private Object constantOf(Object rule) {
    if (!(rule instanceof Map<?, ?> map)) return rule;
    Object path = map.get("var");
    return outer == null || path == null || path instanceof Map || isItemPath(path) ? null : outer.variable(path);
  }

  /** Evaluates the condition of {@code all}, {@code none} or {@code some}, or the step of {@code reduce}. */
  private Object evaluateStep(Object rule) {
    Object constant = constantOf(rule);
    if (!(rule instanceof Map) || constant instanceof Boolean || constant instanceof Double || constant instanceof String)
      throw new ParseError("expected a rule for each item, found a constant");
    return evaluate(rule);
  }

  private Object variable(Object path) {
    Object found = outer == null ? null : outer.variable(path);
    return found == null ? lookUp(path) : found;
  }

  private Object lookUp(Object given) {
    if (given == null) return data instanceof List || data instanceof Map ? null : data;
    List<?> args = given instanceof List<?> list ? list : List.of(textOf(given));
    if (args.isEmpty()) return data;
    if (!(args.get(0) instanceof String path)) throw mismatch("text", args.get(0));
    Object value = data;
    for (String step : path.split("\\.")) {
      if (step.isEmpty()) continue;
      if (value instanceof List<?> list) value = at(list, parseNumber(step, -1));
      else value = value instanceof Map<?, ?> map ? map.get(step) : null;
    }
    return value == null && args.size() == 2 ? args.get(1) : value;
  }

  private Object choose(List<?> rules) {
    int index = 0;
    while (index + 1 < rules.size() && !isTruthy(evaluate(rules.get(index)))) index += 2;
    return evaluate(at(rules, index + 1 < rules.size() ? index + 1 : index));
  }

  private Object firstThatIs(boolean wanted, List<?> rules) {
    Object value = null;
    for (Object rule : rules) {
      value = evaluate(rule);
      if (isTruthy(value) == wanted) break;
    }
    return value;
  }

  private Object iterate(String operator, List<?> rules) {
    Object list = at(rules, 0);
    Object rule = at(rules, 1);
    // flagd does not evaluate the items of a list that is written in the rule.
    Object constant = constantOf(list);
    Object subject = constant == null ? evaluate(list) : constant instanceof List ? constant : null;
    List<?> none = List.of();
    return switch (operator) {
      case "map" -> (subject == null ? none : listOf(subject)).stream()
          .map(item -> new RuleScope(item, outer).evaluate(rule)).toList();
      case "filter" -> (subject == null ? none : listOf(subject)).stream()
          .filter(item -> isTruthy(new RuleScope(item, this).evaluate(rule))).toList();
      case "all" -> isTruthy(subject) && listOf(subject).stream().allMatch(item -> holds(rule, item));
      case "some" -> isTruthy(subject) && listOf(subject).stream().anyMatch(item -> holds(rule, item));
      case "none" -> !isTruthy(subject) || listOf(subject).stream().noneMatch(item -> holds(rule, item));
      default -> reduce(subject, rule, evaluate(at(rules, 2)));
    };
  }

  private boolean holds(Object rule, Object item) {
    return isTruthy(new RuleScope(item, this).evaluateStep(rule));
  }

  /** The accumulator keeps the type of its initial value. */
  private Object reduce(Object subject, Object rule, Object initial) {
    if (initial == null || initial instanceof List || initial instanceof Map)
      throw mismatch("a boolean, a number or text", initial);
    if (subject == null) return 0.0;
    Object accumulator = initial;
    for (Object current : listOf(subject)) {
      if (current == null) continue;
      Object next = new RuleScope(Map.of("current", current, "accumulator", accumulator), outer).evaluateStep(rule);
      if (initial instanceof Boolean) accumulator = isTruthy(next);
      else accumulator = initial instanceof Double ? numberOf(next) : textOf(next);
    }
    return accumulator;
  }

  private Object apply(String operator, List<?> args) {
    Object a = at(args, 0);
    Object b = at(args, 1);
    return switch (operator) {
      case "!" -> !isTruthy(a);
      case "!!" -> isTruthy(a);
      case "==" -> isEqual(a, b);
      case "!=" -> !isEqual(a, b);
      case "===" -> isSame(a, b);
      case "!==" -> !isSame(a, b);
      case "<" -> isLess(a, b) && (args.size() < 3 || isLess(b, args.get(2)));
      case "<=" -> isAtMost(a, b) && (args.size() < 3 || isAtMost(b, args.get(2)));
      case ">" -> isLess(b, a);
      case ">=" -> isAtMost(b, a);
      case "+" -> 0.0 + fold(args, Double::sum);
      case "-" -> args.size() == 1 ? -numberOf(a) : fold(args, (x, y) -> x - y);
      case "*" -> fold(args, (x, y) -> x * y);
      case "/" -> numberOf(a) / numberOf(b);
      case "%" -> numberOf(a) % numberOf(b);
      case "min" -> fold(args, (x, y) -> y < x ? y : x);
      case "max" -> fold(args, (x, y) -> y > x ? y : x);
      case "cat" -> args.size() == 1
          ? textOf(a)
          : trimmed(args.stream().map(RuleValues::textOf).collect(Collectors.joining()));
      case "substr" -> substr(args);
      case "in" -> contains(b, a);
      case "merge" -> args.stream()
          .<Object>flatMap(arg -> arg instanceof List<?> list ? list.stream() : Stream.of(arg)).toList();
      case "missing" -> missing(args);
      case "missing_some" -> listOf(b).size() - missing(listOf(b)).size() < (long) numberOf(a)
          ? missing(listOf(b))
          : List.of();
      case "starts_with" -> a instanceof String text && b instanceof String part ? text.startsWith(part) : null;
      case "ends_with" -> a instanceof String text && b instanceof String part ? text.endsWith(part) : null;
      case "sem_ver" -> Versions.compare(a, b, at(args, 2));
      case "fractional" -> Fractional.evaluate(args, data);
      default -> throw new ParseError("unknown operator");
    };
  }

  private List<?> missing(List<?> paths) {
    return paths.stream().filter(path -> lookUp(path) == null).toList();
  }

  private static Object at(List<?> list, double index) {
    return index >= 0 && index < list.size() ? list.get((int) index) : null;
  }

  private static double fold(List<?> args, DoubleBinaryOperator step) {
    return args.stream().skip(1).mapToDouble(RuleValues::numberOf).reduce(numberOf(at(args, 0)), step);
  }

  private static String substr(List<?> args) {
    String text = textOf(at(args, 0));
    int[] points = text.codePoints().toArray();
    long offset = (int) numberOf(at(args, 1));
    long from = offset < 0 ? points.length + offset : offset;
    if (from < 0 || from > points.length) return text;
    long length = args.size() < 3 ? points.length : (int) numberOf(args.get(2));
    long to = Math.min(points.length, length < 0 ? points.length + length : from + length);
    if (to < from) throw new ParseError("the substring ends before its start");
    return new String(points, (int) from, (int) (to - from));
  }

  private static boolean contains(Object within, Object value) {
    if (within instanceof TextList texts) return texts.matches(value);
    if (!(within instanceof String text))
      return within instanceof List<?> list && list.stream().anyMatch(item -> matches(item, value));
    if (value instanceof String part) return text.contains(part);
    throw mismatch("text", value);
  }

  /** An item that is a list is a range of numbers. */
  private static boolean matches(Object item, Object value) {
    if (item instanceof List<?> range) {
      if (range.size() < 2) throw new ParseError("a range needs two numbers");
      return numberOf(value) >= numberOf(range.get(0)) && numberOf(value) <= numberOf(range.get(1));
    }
    if (item instanceof Map && value instanceof Map) throw new ParseError("maps cannot be compared");
    return value instanceof Double number ? numberOfItem(item) == number : Objects.equals(item, value);
  }
}
