"""
Compiles JsonLogic. An evaluation has the result of flagd, and raises `RuleError` where flagd fails.

The JsonLogic engine of flagd's Python library converts types differently. `agent/conformance/flags` compares all
languages with flagd.
"""

import math
import operator
from collections.abc import Callable, Iterable, Mapping
from functools import reduce
from typing import Any, NamedTuple

from ._rule_values import (
    SPACE,
    RuleError,
    integer_of,
    is_equal,
    is_less,
    list_of,
    mismatch,
    number_of,
    parse_number,
    text_of,
)

type Library = Mapping[str, Callable[..., Any]]
"""The operators that flagd's library computes. They take the data, and then the evaluated arguments."""

type Evaluator = Callable[[Scope], Any]


class Scope(NamedTuple):
    data: Any
    outer: tuple[Any, ...] = ()
    """The data around `filter`, `all`, `none` and `some`, outermost first. It takes precedence over the item."""


class _Rule(NamedTuple):
    source: Any
    evaluate: Evaluator


def compile_rule(rule: Any, library: Library) -> Evaluator:
    """The rule and the data must be results of `plain`. A malformed part fails only the evaluations that reach it."""
    if isinstance(rule, list) and not _is_constant(rule):
        items = [compile_rule(item, library) for item in rule]
        return lambda scope: [item(scope) for item in items]
    if not isinstance(rule, dict) or len(rule) != 1:
        return lambda _: rule
    [(name, given)] = rule.items()
    match name, given:
        case "var", _:
            return _variable(given, compile_rule(given, library))
        case "in", [operand, list(texts)] if all(isinstance(text, str) for text in texts):
            return _membership(compile_rule(operand, library), texts)
        case _, list() if name in _FORMS:
            form, rules = _FORMS[name], [_Rule(item, compile_rule(item, library)) for item in given]
            return lambda scope: form(scope, *rules)
        case _ if name in _FORMS:
            return lambda _: mismatch("a list", given)
    return _call(_OPERATIONS.get(name) or library.get(name), compile_rule(given, library))


def _is_constant(rule: Any) -> bool:
    return all(map(_is_constant, rule)) if isinstance(rule, list) else not isinstance(rule, dict)


def _call(operation: Callable[..., Any] | None, arguments: Evaluator) -> Evaluator:
    def evaluate(scope: Scope) -> Any:
        if operation is None:
            raise RuleError("unknown operator")
        args = arguments(scope)
        return operation(scope.data, *args) if isinstance(args, list) else operation(scope.data, args)

    return evaluate


def _membership(operand: Evaluator, texts: list[str]) -> Evaluator:
    """`in` for a constant list of texts. A number matches each text that spells it."""
    members = {*texts, *map(_number_of_item, texts)}
    return lambda scope: isinstance(value := operand(scope), (str, float)) and value in members


def _number_of_item(item: Any) -> float:
    """In flagd, text that is not numeric is 0, so the attribute 0 is in `[de, fr]`. NaN matches nothing."""
    return parse_number(item, float("nan")) if isinstance(item, str) else number_of(item)


def _variable(given: Any, path: Evaluator) -> Evaluator:
    if not isinstance(given, str):
        return lambda scope: _first_in((*scope.outer, scope.data), path(scope))
    steps = [step for step in given.split(".") if step]
    if _is_item_path(given):
        return lambda scope: _follow(steps, scope.data)
    return lambda scope: _first_in((*scope.outer, scope.data), given) if scope.outer else _follow(steps, scope.data)


def _is_item_path(path: Any) -> bool:
    return isinstance(path, str) and path[:1] in ("", ".")


def _first_in(sources: tuple[Any, ...], path: Any) -> Any:
    found = (_look_up(path, data) for data in sources)
    return next((value for value in found if value is not None), None)


def _look_up(given: Any, value: Any) -> Any:
    if given is None:
        return None if isinstance(value, list | dict) else value
    args = (given or [""]) if isinstance(given, list) else [text_of(given)]
    found = _follow(filter(None, args[0].split(".") if isinstance(args[0], str) else mismatch("text", args[0])), value)
    return args[1] if found is None and len(args) == 2 else found


def _follow(steps: Iterable[str], value: Any) -> Any:
    for step in steps:
        if isinstance(value, list):
            index = parse_number(step, -1)
            value = value[int(index)] if 0 <= index < len(value) else None
        else:
            value = value.get(step) if isinstance(value, dict) else None
    return value


def _if(scope: Scope, *rules: _Rule) -> Any:
    for at in range(1, len(rules), 2):
        if rules[at - 1].evaluate(scope):
            return rules[at].evaluate(scope)
    return rules[-1].evaluate(scope) if len(rules) % 2 else None


def _first_that_is(wanted: bool, scope: Scope, rules: tuple[_Rule, ...]) -> Any:
    value = None
    for rule in rules:
        value = rule.evaluate(scope)
        if bool(value) == wanted:
            break
    return value


def _subject(scope: Scope, items: _Rule, otherwise: Any = None) -> Any:
    """flagd does not evaluate the items of a list that is written in the rule."""
    found = _constant_of(items.source, scope)
    if found is None and isinstance(items.source, dict):
        found = items.evaluate(scope)
        return otherwise if found is None else found
    return found if isinstance(found, list) else otherwise


def _constant_of(rule: Any, scope: Scope) -> Any:
    """flagd replaces a variable by a constant if the outer data has it. Any other rule gives `None`."""
    if not isinstance(rule, dict):
        return rule
    path = rule.get("var", "")
    return None if isinstance(path, dict) or _is_item_path(path) else _first_in(scope.outer, path)


def _evaluate_step(rule: _Rule, scope: Scope) -> Any:
    """Evaluates the condition of `all`, `none` or `some`, or the step of `reduce`."""
    if not isinstance(rule.source, dict) or isinstance(_constant_of(rule.source, scope), bool | float | str):
        raise RuleError("expected a rule for each item, found a constant")
    return rule.evaluate(scope)


def _matcher(scope: Scope, rule: _Rule, *, is_step: bool = True) -> Callable[[Any], Any]:
    outer = (*scope.outer, scope.data)
    return lambda item: _evaluate_step(rule, Scope(item, outer)) if is_step else rule.evaluate(Scope(item, outer))


def _all(scope: Scope, items: _Rule, rule: _Rule) -> bool:
    found = _subject(scope, items)
    return bool(found) and all(map(_matcher(scope, rule), list_of(found)))


def _some(scope: Scope, items: _Rule, rule: _Rule) -> bool:
    return any(map(_matcher(scope, rule), list_of(_subject(scope, items) or [])))


def _reduce(scope: Scope, items: _Rule, rule: _Rule, start: _Rule) -> Any:
    """The accumulator keeps the type of its initial value."""
    accumulator = start.evaluate(scope)
    conversions: dict[type, Callable[[Any], Any]] = {bool: bool, float: number_of, str: text_of}
    convert = conversions.get(type(accumulator)) or mismatch("a boolean, a number or text", accumulator)
    found = _subject(scope, items)
    if found is None:
        return 0.0
    for current in list_of(found):
        if current is not None:
            data = {"current": current, "accumulator": accumulator}
            accumulator = convert(_evaluate_step(rule, scope._replace(data=data)))
    return accumulator


# These operators decide which of their arguments to evaluate.
_FORMS: dict[str, Any] = {
    "if": _if,
    "and": lambda scope, *rules: _first_that_is(False, scope, rules),
    "or": lambda scope, *rules: _first_that_is(True, scope, rules),
    "map": lambda scope, items, rule: [
        rule.evaluate(scope._replace(data=item)) for item in list_of(_subject(scope, items, []))
    ],
    "filter": lambda scope, items, rule: list(
        filter(_matcher(scope, rule, is_step=False), list_of(_subject(scope, items, [])))
    ),
    "all": _all,
    "some": _some,
    "none": lambda scope, items, rule: not _some(scope, items, rule),
    "reduce": _reduce,
}


def _is_at_most(a: Any, b: Any) -> bool:
    return is_less(a, b) or is_equal(a, b)


def _is_same(a: Any, b: Any) -> bool:
    return type(a) is type(b) and is_equal(a, b)


def _divide(a: float, b: float) -> float:
    return a / b if b else a * math.copysign(math.inf, b)


def _remainder(a: float, b: float) -> float:
    return math.fmod(a, b) if b and math.isfinite(a) else math.nan


def _substr(_: Any, value: Any, start: Any, *count: Any) -> str:
    text, offset = text_of(value), integer_of(start)
    begin = len(text) + offset if offset < 0 else offset
    if not 0 <= begin <= len(text):
        return text
    length = integer_of(count[0]) if count else len(text)
    end = len(text) + length if length < 0 else begin + length
    if end < begin:
        raise RuleError("the substring ends before its start")
    return text[begin:end]


def _in(_: Any, value: Any, within: Any) -> bool:
    if isinstance(within, str):
        return (value if isinstance(value, str) else mismatch("text", value)) in within
    return isinstance(within, list) and any(_matches(item, value) for item in within)


def _matches(item: Any, value: Any) -> bool:
    """An item that is a list is a range of numbers."""
    if isinstance(item, list):
        if len(item) < 2:
            raise RuleError("a range needs two numbers")
        return number_of(item[0]) <= number_of(value) <= number_of(item[1])
    if isinstance(item, dict) and isinstance(value, dict):
        raise RuleError("maps cannot be compared")
    return _number_of_item(item) == value if isinstance(value, float) else _is_same(item, value)


def _missing(data: Any, *paths: Any) -> list[Any]:
    return [path for path in paths if _look_up(path, data) is None]


def _missing_some(data: Any, needed: Any, paths: Any) -> list[Any]:
    missing = _missing(data, *list_of(paths))
    return missing if len(paths) - len(missing) < integer_of(needed) else []


_OPERATIONS: dict[str, Any] = {
    "!": lambda _, *args: not (args and args[0]),
    "!!": lambda _, *args: bool(args and args[0]),
    "==": lambda _, a, b: is_equal(a, b),
    "!=": lambda _, a, b: not is_equal(a, b),
    "===": lambda _, a, b: _is_same(a, b),
    "!==": lambda _, a, b: not _is_same(a, b),
    "<": lambda _, *args: all(map(is_less, args, args[1:], strict=False)),
    "<=": lambda _, *args: all(map(_is_at_most, args, args[1:], strict=False)),
    ">": lambda _, a, b: is_less(b, a),
    ">=": lambda _, a, b: _is_at_most(b, a),
    "+": lambda _, *args: reduce(operator.add, map(number_of, args), 0.0),
    "-": lambda _, *args: -number_of(args[0]) if len(args) == 1 else reduce(operator.sub, map(number_of, args)),
    "*": lambda _, *args: reduce(operator.mul, map(number_of, args)),
    "/": lambda _, a, b: _divide(number_of(a), number_of(b)),
    "%": lambda _, a, b: _remainder(number_of(a), number_of(b)),
    "min": lambda _, *args: min(map(number_of, args)),
    "max": lambda _, *args: max(map(number_of, args)),
    "cat": lambda _, *args: text_of(args[0]) if len(args) == 1 else "".join(map(text_of, args)).strip(SPACE),
    "substr": _substr,
    "in": _in,
    "merge": lambda _, *args: [item for arg in args for item in (arg if isinstance(arg, list) else [arg])],
    "missing": _missing,
    "missing_some": _missing_some,
    "starts_with": lambda _, a, b: a.startswith(b) if isinstance(a, str) and isinstance(b, str) else None,
    "ends_with": lambda _, a, b: a.endswith(b) if isinstance(a, str) and isinstance(b, str) else None,
}
