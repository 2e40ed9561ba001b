/** Loads the scenario file of a built-in exercise on demand. */
import { EXERCISES } from './catalogue';

const FILES = import.meta.glob<string>('./files/*.toml', { query: '?raw', import: 'default' });

export async function exerciseText(id: string): Promise<string> {
  const load = FILES[`./files/${id}.toml`];
  if (load !== undefined) return load();
  const ids = EXERCISES.map((exercise) => exercise.id).join(', ');
  throw new Error(`there is no exercise "${id}". Choose one of ${ids}`);
}
