/*
 * Tells the visitor what is missing if the page can't run, and otherwise reveals the first card on a
 * first visit. It must work in old browsers: no modules, no new syntax.
 */
(function () {
  function refuse(text) {
    document.documentElement.setAttribute('data-unsupported', '');
    document.getElementById('starting').textContent = text;
  }
  // In both cases the page has no origin, and browsers load no modules or workers for it.
  if (location.protocol === 'file:') {
    refuse(
      "Flotilla can't run when it is opened as a file: it needs a web server. " +
        'Run "flotilla play" or "cargo xtask play", or put this folder on any web server.'
    );
    return;
  }
  if (window.origin === 'null') {
    refuse(
      "Flotilla can't run in this frame: its sandbox blocks the page's own files. " +
        'Add "allow-same-origin" to the sandbox attribute of the frame.'
    );
    return;
  }
  var missing = [];
  function need(has, name) {
    if (!has) missing.push(name);
  }
  function moduleWorkers() {
    var known = false;
    try {
      // A browser with module workers reads this option first, so the error keeps a worker from
      // starting.
      new Worker('browser.js', {
        get type() {
          known = true;
          throw new Error('asked');
        },
      });
    } catch (error) {}
    return known;
  }
  // A module with one function that uses 128-bit vectors, as the core does.
  var SIMD = [
    0, 97, 115, 109, 1, 0, 0, 0, 1, 5, 1, 96, 0, 1, 123, 3, 2, 1, 0, 10, 10, 1, 8, 0, 65, 0, 253,
    15, 253, 98, 11,
  ];
  if (typeof WebAssembly !== 'object') missing.push('WebAssembly');
  else need(WebAssembly.validate(new Uint8Array(SIMD)), 'WebAssembly SIMD');
  need(typeof Worker === 'function' && moduleWorkers(), 'module workers');
  need(Array.prototype.toSorted, 'ECMAScript 2023');
  need(window.CSS && CSS.supports && CSS.supports('color', 'light-dark(red, red)'), 'light-dark colors in CSS');
  need(window.CSS && CSS.supports && CSS.supports('selector(:has(a))'), ':has() in CSS');
  // The page decides this again, and also shows the card at addresses that this leaves out.
  function isFirstVisit() {
    if (location.search !== '' || location.hash !== '') return false;
    try {
      return localStorage.getItem('flotilla.lessons') === null;
    } catch (error) {
      return true;
    }
  }
  // Marks a button of the first card that is clicked before first-card.ts arrives and takes over.
  function markChoice(event) {
    var button = event.target.closest('button');
    if (!button) return;
    var earlier = this.querySelector('.chosen');
    if (earlier) earlier.classList.remove('chosen');
    button.classList.add('chosen');
  }
  if (missing.length === 0) {
    document.getElementById('first-card').onclick = markChoice;
    if (isFirstVisit()) document.documentElement.setAttribute('data-first-visit', '');
    return;
  }
  refuse(
    "Flotilla can't run in this browser: it has no " + missing.join(', no ') +
      '. Use Chrome or Edge 123, Firefox 121 or Safari 17.5, or a later version.'
  );
})();
