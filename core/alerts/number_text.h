// Numbers as the templates of Prometheus write them.
#ifndef QUADRAFT_CORE_ALERTS_NUMBER_TEXT_H_
#define QUADRAFT_CORE_ALERTS_NUMBER_TEXT_H_

#include <string>

namespace quadraft::alerts {

std::string NumberText(double value);          // 1.234567e+06, as Go prints it.
std::string Humanize(double value);            // 1.235M
std::string Humanize1024(double value);        // 1.177Mi
std::string HumanizeDuration(double seconds);  // 1h 2m 3s
std::string HumanizePercentage(double ratio);  // 12.35%

}  // namespace quadraft::alerts

#endif  // QUADRAFT_CORE_ALERTS_NUMBER_TEXT_H_
