#include "sim/oracle/naturals.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace quadraft::sim::oracle {
namespace {

// Element i counts units of 10^i. It may be above 9 or negative, but the total is not negative.
using Columns = std::vector<int>;

void AddToColumns(const Natural& number, int factor, size_t shift, Columns* columns) {
  columns->resize(std::max(columns->size(), number.size() + shift));
  for (size_t i = 0; i < number.size(); ++i) {
    (*columns)[shift + i] += factor * (number[number.size() - 1 - i] - '0');
  }
}

Natural Carried(const Columns& columns) {
  std::string digits;
  int carry = 0;
  for (size_t i = 0; i < columns.size() || carry > 0; ++i) {
    const int total = carry + (i < columns.size() ? columns[i] : 0);
    const int digit = (total % 10 + 10) % 10;
    digits.push_back(static_cast<char>('0' + digit));
    carry = (total - digit) / 10;
  }
  std::reverse(digits.begin(), digits.end());
  return WithoutLeadingZeros(std::move(digits));
}

Natural Combined(const Natural& a, int factor, const Natural& b) {
  Columns columns;
  AddToColumns(a, 1, 0, &columns);
  AddToColumns(b, factor, 0, &columns);
  return Carried(columns);
}

}  // namespace

Natural WithoutLeadingZeros(std::string digits) {
  digits.erase(0, digits.find_first_not_of('0'));
  return digits;
}

int CompareNaturals(const Natural& a, const Natural& b) {
  if (a.size() != b.size()) return a.size() < b.size() ? -1 : 1;
  return std::clamp(a.compare(b), -1, 1);
}

Natural TimesPowerOfTen(const Natural& a, int power) {
  return a.empty() ? a : a + std::string(static_cast<size_t>(power), '0');
}

Natural AddNaturals(const Natural& a, const Natural& b) { return Combined(a, 1, b); }
Natural SubtractNaturals(const Natural& a, const Natural& b) { return Combined(a, -1, b); }

Natural MultiplyNaturals(const Natural& a, const Natural& b) {
  Columns columns;
  for (size_t i = 0; i < b.size(); ++i) AddToColumns(a, b[b.size() - 1 - i] - '0', i, &columns);
  return Carried(columns);
}

NaturalQuotient DivideNaturals(const Natural& a, const Natural& b) {
  Natural quotient, rest;
  for (const char next : a) {
    rest.push_back(next);
    rest = WithoutLeadingZeros(rest);
    char digit = '0';
    for (; CompareNaturals(rest, b) >= 0; ++digit) rest = SubtractNaturals(rest, b);
    quotient.push_back(digit);
  }
  return {WithoutLeadingZeros(std::move(quotient)), std::move(rest)};
}

}  // namespace quadraft::sim::oracle
