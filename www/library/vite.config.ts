/**
 * Builds the contents of the npm package. It keeps the layout of `www`, so the relative paths to
 * the bindings stay valid. The bindings are not bundled, because Vite would inline the WebAssembly.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isInterfaceDeclaration, isTypeAliasDeclaration } from 'typescript/ast';
import { API } from 'typescript/sync';
import { defineConfig } from 'vite';
import { HOMEPAGE, REPOSITORY, ROOT } from '../manual/address.ts';

const BINDINGS = 'src/wasm/flotilla_web';

const read = (path: string): Buffer => readFileSync(join(ROOT, 'www', path));

function manifest(): string {
  const { version, license, engines } = JSON.parse(read('package.json').toString());
  const fields = {
    name: 'flotilla-sim',
    version,
    description: 'A deterministic simulation of a Raft cluster that serves Redis commands',
    license,
    homepage: HOMEPAGE,
    repository: REPOSITORY ? { type: 'git', url: `git+${REPOSITORY}.git` } : undefined,
    engines,
    type: 'module',
    exports: { '.': './library/cluster.js', './flotilla.wasm': `./${BINDINGS}_bg.wasm` },
    types: './library/cluster.d.ts',
  };
  return JSON.stringify(fields, null, 2);
}

function declarations(path: string): string {
  using compiler = new API();
  return compiler.transpileDeclaration(read(path).toString()).outputText;
}

/** Returns the bindings' data types. Their loader's types would need the DOM's, even in Node.js. */
function dataTypes(): string {
  using compiler = new API();
  const file = compiler.createSourceFileFromFile(join(ROOT, 'www', `${BINDINGS}.d.ts`)).sourceFile;
  return file.statements
    .filter((node) => isTypeAliasDeclaration(node) || isInterfaceDeclaration(node))
    .filter((node) => !/Init(Input|Output)$/.test(node.name.text))
    .map((node) => node.getFullText(file))
    .join('');
}

const FILES: Record<string, string | Buffer> = {
  'package.json': manifest(),
  'README.md': read('library/README.md'),
  'LICENSE-APACHE': read('../LICENSE-APACHE'),
  'LICENSE-MIT': read('../LICENSE-MIT'),
  'library/cluster.d.ts': declarations('library/cluster.ts'),
  'library/errors.d.ts': declarations('library/errors.ts'),
  'library/types.d.ts': declarations('library/types.ts'),
  [`${BINDINGS}.d.ts`]: dataTypes(),
  [`${BINDINGS}.js`]: read(`${BINDINGS}.js`),
  [`${BINDINGS}_bg.wasm`]: read(`${BINDINGS}_bg.wasm`),
};

export default defineConfig({
  publicDir: false,
  define: { HOMEPAGE: JSON.stringify(HOMEPAGE) },
  plugins: [
    {
      name: 'flotilla-package',
      generateBundle() {
        for (const [fileName, source] of Object.entries(FILES)) {
          this.emitFile({ type: 'asset', fileName, source });
        }
      },
    },
  ],
  build: {
    outDir: '../target/packaged/npm',
    emptyOutDir: true,
    target: 'es2022',
    minify: false,
    reportCompressedSize: false,
    license: { fileName: 'LICENSE-THIRD-PARTY.md' },
    lib: { entry: 'library/cluster.ts', formats: ['es'], fileName: 'library/cluster' },
    rolldownOptions: { external: [`../${BINDINGS}.js`], makeAbsoluteExternalsRelative: false },
  },
});
