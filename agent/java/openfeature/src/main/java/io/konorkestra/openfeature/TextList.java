package io.konorkestra.openfeature;

import java.util.AbstractList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** A constant list of texts in a rule. It answers {@code in} from a set. */
final class TextList extends AbstractList<Object> {
  private final List<?> texts;
  private final Set<Object> members;

  private TextList(List<?> texts) {
    this.texts = texts;
    members = new HashSet<>(texts);
    // Unlike flagd, Double.equals separates -0 from 0 and matches NaN. Adding 0 turns -0 into 0.
    for (Object text : texts) members.add(RuleValues.numberOfItem(text) + 0.0);
    members.remove(Double.NaN);
  }

  /** Returns an equal rule in which every list of texts is a {@code TextList}. */
  static Object indexed(Object rule) {
    if (rule instanceof List<?> list)
      return list.stream().allMatch(String.class::isInstance)
          ? new TextList(list)
          : list.stream().map(TextList::indexed).toList();
    if (!(rule instanceof Map<?, ?> map)) return rule;
    Map<Object, Object> copy = new HashMap<>(map);
    copy.replaceAll((_, member) -> indexed(member));
    return copy;
  }

  /** A number matches each text that spells it. */
  boolean matches(Object value) {
    return value instanceof Double number ? members.contains(number + 0.0) : members.contains(value);
  }

  @Override
  public Object get(int index) {
    return texts.get(index);
  }

  @Override
  public int size() {
    return texts.size();
  }
}
