/** Returns a view of an object in which some members are replaced. All others work on the object itself, with its private fields. */
export function overriding<T extends object>(target: T, replaced: object): T {
  return new Proxy(target, {
    get: (_, name) => {
      if (Object.hasOwn(replaced, name)) return Reflect.get(replaced, name)
      const value: unknown = Reflect.get(target, name)
      return typeof value === 'function' ? value.bind(target) : value
    },
  })
}
