// The steps by which version 2 of the analyzers gives the common spellings of a word the same
// bytes. Those of the analyzer `words` depend on no language.
//
//   AppendSpelled("D’Ｉvoire", /*turkish=*/false, &word);   // "d'ivoire"
//   WithoutClitics(word);                                  // "ivoire"
#ifndef QUADRAFT_CORE_TEXT_SPELLING_H_
#define QUADRAFT_CORE_TEXT_SPELLING_H_

#include <string>
#include <string_view>

namespace quadraft::text {

// Appends the text in folded case, without compatibility forms and invisible characters, and with
// one form of the apostrophe, of each digit and of each Arabic letter. With `turkish`, "I" becomes
// "ı".
void AppendSpelled(std::string_view text, bool turkish, std::string* out);

// Removes an elided article or preposition of French, Italian or Catalan, and the English "'s".
// The word comes from AppendSpelled.
std::string_view WithoutClitics(std::string_view word);

// Removes an Arabic word's article or conjunction and its common endings, by the algorithm light10
// of Larkey, Ballesteros and Connell. Snowball's stemmer needs letters that AppendSpelled merges.
std::string_view ArabicStem(std::string_view word);

// Removes the endings of gender and number that Snowball leaves on short words of Spanish and
// Portuguese, such as "ilhas".
std::string_view WithoutIberianEnding(std::string_view stem);

// Removes the differences that a stemmer needs and a reader ignores, from the byte `begin` on.
// These are the dot of "i", the dots of the Russian "ё", and with `accents` all accents.
void FinishSpelling(size_t begin, bool accents, std::string* text);

}  // namespace quadraft::text

#endif  // QUADRAFT_CORE_TEXT_SPELLING_H_
