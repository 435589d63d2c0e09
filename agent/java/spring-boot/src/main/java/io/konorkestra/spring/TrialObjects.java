package io.konorkestra.spring;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.aopalliance.intercept.MethodInterceptor;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.objenesis.ObjenesisStd;
import org.springframework.util.ReflectionUtils;

/** Copies an object of the application, so that only the copy sees another revision. {@code swap} replaces the Environment and the bound beans. */
record TrialObjects(StartupCode code, UnaryOperator<Object> swap) implements UnaryOperator<Object> {
  /** Reaches lambda, configurer, service, properties. */
  private static final int DEPTH_MAX = 4;

  @Override
  public Object apply(Object live) {
    return copy(live, 0);
  }

  /** Returns the object itself if it refers to nothing that is replaced. */
  private Object copy(Object live, int depth) {
    if (live == null || swap.apply(live) != live) return swap.apply(live);
    if (live instanceof ObjectProvider) return ProxyFactory.getProxy(ObjectProvider.class,
        (MethodInterceptor) call -> swap.apply(call.getMethod().invoke(live, call.getArguments())));
    Class<?> type = live.getClass();
    if (depth == DEPTH_MAX || !code.isInspected(type.getName().replaceFirst("\\$\\$.*", ""))) return live;
    Map<Field, Object> fields = new LinkedHashMap<>();
    ReflectionUtils.doWithFields(type, field -> fields.put(field, copy(field.get(live), depth + 1)),
        field -> !Modifier.isStatic(field.getModifiers()) && field.trySetAccessible());
    if (fields.keySet().stream().allMatch(one -> one.getType().isPrimitive() || fields.get(one) == ReflectionUtils.getField(one, live))) return live;
    // Reflection cannot assign the fields of a lambda or a record.
    if (type.isHidden() || type.isRecord()) return BeanUtils.instantiateClass(BeanUtils.getResolvableConstructor(type), fields.values().toArray());
    Object copy = new ObjenesisStd(false).newInstance(type);
    fields.forEach((field, value) -> ReflectionUtils.setField(field, copy, value));
    return copy;
  }
}
