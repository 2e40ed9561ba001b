/** Eleventy comes without types. These are the parts that the manual uses. */
declare module '@11ty/eleventy' {
  export interface Config {
    addPassthroughCopy(folders: Record<string, string>, options: { filter: string[] }): void;
    addTemplate(name: string, content: string | object, data: object): void;
    amendLibrary(format: string, change: () => void): void;
    setLibrary(format: string, library: object): void;
  }

  export default class Eleventy {
    constructor(
      input: string,
      output: string,
      options: { quietMode: boolean; config: (config: Config) => void },
    );
    write(): Promise<unknown>;
  }
}
