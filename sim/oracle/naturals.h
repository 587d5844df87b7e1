// Natural numbers of any size, as strings of decimal digits without leading zeros. Zero is the
// empty string. The methods are those of pencil and paper, and share no code with the engine.
#ifndef QUADRAFT_SIM_ORACLE_NATURALS_H_
#define QUADRAFT_SIM_ORACLE_NATURALS_H_

#include <string>

namespace quadraft::sim::oracle {

using Natural = std::string;

Natural WithoutLeadingZeros(std::string digits);
// Returns -1, 0 or 1.
int CompareNaturals(const Natural& a, const Natural& b);
Natural TimesPowerOfTen(const Natural& a, int power);
Natural AddNaturals(const Natural& a, const Natural& b);
// `a` is at least `b`.
Natural SubtractNaturals(const Natural& a, const Natural& b);
Natural MultiplyNaturals(const Natural& a, const Natural& b);

struct NaturalQuotient {
  Natural quotient, rest;
};
// `b` is not zero.
NaturalQuotient DivideNaturals(const Natural& a, const Natural& b);

}  // namespace quadraft::sim::oracle

#endif  // QUADRAFT_SIM_ORACLE_NATURALS_H_
