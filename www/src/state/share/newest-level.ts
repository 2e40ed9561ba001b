/** How a new scenario file begins: with the newest level and release. */
export const HEADER = 'flotilla = 7\nrelease = "0.7.0"';
