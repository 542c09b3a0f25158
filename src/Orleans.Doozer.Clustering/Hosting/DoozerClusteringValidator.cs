using Microsoft.Extensions.Options;

namespace Orleans.Doozer.Hosting;

/// <summary>Validates the clustering options, and reports all errors in one exception.</summary>
internal sealed class DoozerClusteringValidator(IOptions<DoozerClusteringOptions> options) : IConfigurationValidator
{
    public void ValidateConfiguration()
    {
        var errors = options.Value.Mistakes().ToList();
        if (options.Value.Acceptors is not (1 or 3 or 5))
        {
            errors.Add($"Acceptors must be 1, 3 or 5, not {options.Value.Acceptors}.");
        }

        if (options.Value.ReplaceAfter <= TimeSpan.Zero)
        {
            errors.Add("ReplaceAfter must be more than zero.");
        }

        if (errors.Count > 0)
        {
            throw new Orleans.Runtime.OrleansConfigurationException($"UseDoozerClustering: {string.Join(" ", errors)}");
        }
    }
}
