/** Styles of the pages about people, their rights, their accounts and their sign-on. */
export const PEOPLE = `
.picked { white-space: nowrap; }
.sentences .origin { display: block; }
.sentences .tag { white-space: normal; }
.account-facts { display: flex; flex-wrap: wrap; gap: .2rem 1.5rem; margin-bottom: 1.75rem; overflow-wrap: anywhere; }
.denied { color: var(--bad); }
.credentials { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(100%, 15rem), 1fr)); gap: .75rem; }
.credentials dt { font-weight: 600; }
.credentials dd { margin: 0; color: var(--soft); font-size: .9375rem; }
.recipe { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(100%, 26rem), 1fr)); gap: 0 3rem; }
.recipe > section { min-width: 0; }
`
