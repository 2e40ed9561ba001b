/** How a new scenario file begins: with the newest level and release. */
export const HEADER = 'flotilla = 8\nrelease = "0.8.0"';
