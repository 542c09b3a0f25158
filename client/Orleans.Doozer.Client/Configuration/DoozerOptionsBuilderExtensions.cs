using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Orleans.Doozer;

#pragma warning disable IDE0130 // By convention, extension methods are in the namespace of the type they extend.

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Protects options from invalid configuration changes.</summary>
public static class DoozerOptionsBuilderExtensions
{
    /// <summary>
    /// Keeps the last valid value of these options when a configuration change cannot be bound or fails validation. The failure
    /// is logged, and the check added by <c>AddHealthChecks().AddDoozer()</c> is degraded until the configuration is valid again.
    /// </summary>
    /// <remarks>
    /// The options are also validated at startup. An invalid value then fails the start, because there is no earlier value.
    /// This method replaces the <see cref="IOptionsFactory{TOptions}"/> of <typeparamref name="TOptions"/>.
    /// </remarks>
    public static OptionsBuilder<TOptions> KeepLastValid<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicParameterlessConstructor)] TOptions>(
        this OptionsBuilder<TOptions> builder)
        where TOptions : class
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.AddLogging().TryAddSingleton<LastValidOptions>();
        builder.Services.AddSingleton(new ProtectedOptions<TOptions>(builder.Name));
        builder.Services.TryAddTransient<OptionsFactory<TOptions>>();
        builder.Services.AddTransient<IOptionsFactory<TOptions>, LastValidOptionsFactory<TOptions>>();

        // This creates the first valid value, and the monitor that evaluates each later change even if the options are not read.
        return builder.ValidateOnStart();
    }
}
