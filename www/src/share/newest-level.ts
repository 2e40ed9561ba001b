/** How a new scenario file begins: with the newest level and release. */
export const HEADER = 'flotilla = 6\nrelease = "0.6.0"';
