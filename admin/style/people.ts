/** Styles of the pages about people, their rights, their accounts and their sign-on. */
export const PEOPLE = `
.picked { display: inline-flex; align-items: baseline; white-space: nowrap; }
.sentences { list-style: none; padding: 0; background: var(--card); border: 1px solid var(--line); border-radius: var(--radius); }
.sentences > li { display: flex; align-items: baseline; justify-content: space-between; gap: 1rem; padding: .6rem .9rem; }
.sentences > li + li { border-top: 1px solid var(--line); }
.sentences p { margin: 0; min-width: 0; overflow-wrap: break-word; }
.sentences p > small { display: block; }
.sentences strong { font-weight: 600; }
.sentences .tag { white-space: normal; }
.sentences button { padding: .15rem .6rem; font-size: .875rem; }
.recipe { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(100%, 26rem), 1fr)); gap: 0 3rem; }
.recipe > section { min-width: 0; }
.denied { color: var(--bad); }
.guide { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(100%, 15rem), 1fr)); gap: .75rem; }
.guide dt { font-weight: 600; }
.guide dd { margin: 0; color: var(--soft); font-size: .9375rem; }
`
