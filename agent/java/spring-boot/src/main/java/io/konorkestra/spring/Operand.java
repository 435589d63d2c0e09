package io.konorkestra.spring;

import io.konorkestra.spring.Origin.Kind;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** What {@link MethodFlow} knows about a value on the stack or in a variable. */
final class Operand {
  final Set<Origin> origins = new HashSet<>();
  /** The origins of a lambda's result. Holding the lambda keeps none of them. */
  final Set<Origin> deferred = new HashSet<>();
  /** The objects that also receive what is stored in this one. */
  final List<Operand> holders = new ArrayList<>();
  /** The application class of the value, or null. */
  String type;
  /** The class that this ObjectProvider returns, or null. */
  String provided;
  /** The string constant, or null. */
  String text;
  /** Whether the object is a singleton, or is reached through the fields of one or through a static field. */
  boolean isShared;
  /** Whether the value is a boolean that another thread can change, such as {@code running}. */
  boolean isFlag;
  boolean isIterator;
  /** Whether the value is a lambda that keeps an argument of its caller. */
  boolean keepsArgument;
  /** The member whose fixed collection this value is, or null. */
  String collection;
  /** The fields of singletons that receive this collection, and the number of its other uses. */
  final Set<String> fields = new HashSet<>();
  int uses;

  static Operand of(Collection<Operand> inputs) {
    Operand result = new Operand();
    for (Operand input : inputs) result.origins.addAll(input.origins);
    return result;
  }

  /** Returns the value after two branches have joined. */
  static Operand either(Operand one, Operand other) {
    if (one == null || other == null || one == other) return one == null ? other : one;
    Operand result = of(List.of(one, other));
    for (Operand input : List.of(one, other)) {
      result.deferred.addAll(input.deferred);
      result.holders.add(input);
      input.uses++;
      result.isShared |= input.isShared;
      if (input.type != null) result.type = input.type;
    }
    return result;
  }

  /** Returns what a holder of this value keeps. */
  Set<Origin> contents() {
    Set<Origin> all = new HashSet<>(origins);
    if (type != null) all.add(new Origin(Kind.REFERENCE, type));
    return all;
  }

  /** Returns what the fields keep. A reference to a fixed collection keeps none of its entries. */
  Operand storeIn(Set<String> targets) {
    fields.addAll(targets);
    uses--;
    if (collection == null) return this;
    Operand rest = of(List.of(this));
    rest.origins.remove(new Origin(Kind.MEMBER, collection));
    return rest;
  }

  void receive(Set<Origin> stored) {
    if (origins.addAll(stored)) for (Operand holder : holders) holder.receive(stored);
  }
}
