using System.Globalization;
using System.Text;

namespace Orleans.Doozer;

/// <summary>Implements a counter that many processes can update, using compare-and-set instead of a lock.</summary>
/// <param name="doozer">The store.</param>
/// <param name="path">The counter's file.</param>
public sealed class Counter(IDoozer doozer, string path)
{
    /// <summary>Adds to the counter atomically.</summary>
    /// <returns>The new value.</returns>
    /// <exception cref="FormatException">The file does not contain a number.</exception>
    public async Task<long> AddAsync(long number, CancellationToken cancellationToken = default)
    {
        while (true)
        {
            var file = await doozer.GetAsync(path, cancellationToken: cancellationToken).ConfigureAwait(false);
            var current = file is null
                ? 0
                : long.Parse(file.Value.Span, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture);
            var next = checked(number + current);
            var text = Encoding.UTF8.GetBytes(next.ToString(CultureInfo.InvariantCulture));
            var changed = await doozer.If(path).IsAt(file?.Revision ?? Revision.Missing)
                .Set(path, text)
                .CommitAsync(cancellationToken).ConfigureAwait(false);
            if (changed.Succeeded)
            {
                return next;
            }

            // Another process changed the counter first. Retry with its new value.
        }
    }
}
