/** Remembers what it made for each name: tests ask for packages and their paths with every request. */
export function once<Made>(make: (name: string) => Made): (name: string) => Made {
  const all = new Map<string, { made: Made }>()
  return (name) => {
    const known = all.get(name) ?? { made: make(name) }
    all.set(name, known)
    return known.made
  }
}
