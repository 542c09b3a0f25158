using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Doozer.Migration;

namespace Orleans.Hosting;

/// <summary>Moves an Orleans application from its own providers to Doozer, and back.</summary>
public static class DoozerMoveExtensions
{
    /// <summary>
    /// Runs a pass of the copy if the arguments are <c>copy in|out rehearse|finish [overwrite]</c>. Otherwise, it replaces the
    /// silo's providers with Doozer's if the setting <c>UseDoozer</c> is true. In every case, it gives Doozer's grain
    /// types their prefix, unless the silo calls <c>AddDoozer</c> itself or <c>Orleans:Doozer:GrainPrefix</c> is false.
    /// </summary>
    /// <param name="builder">The application, with all its registrations. Call this method directly before <c>Build</c>.</param>
    /// <param name="args">The program's arguments.</param>
    /// <param name="configure">Sets the options.</param>
    /// <param name="cancellationToken">Cancels the pass.</param>
    /// <returns>True if the program must exit instead of starting its silo. <see cref="Environment.ExitCode"/> is then 0 after a
    /// successful pass, 1 after a problem, and 2 after an invalid command.</returns>
    /// <exception cref="OrleansConfigurationException">A setting or an option of the switch is invalid.</exception>
    public static async Task<bool> MoveToDoozerAsync(
        this IHostApplicationBuilder builder, string[] args, Action<MoveOptions>? configure = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(args);
        var application = Prepare(builder.Services, builder.Configuration, configure);
        if (args is not [CopyCommand.Name, ..])
        {
            ProviderSwitch.ApplyIfSet(application);
            return false;
        }

        Environment.ExitCode = await CopyCommand.RunAsync(application, args, cancellationToken);
        return true;
    }

    /// <inheritdoc cref="MoveToDoozerAsync(IHostApplicationBuilder, string[], Action{MoveOptions}, CancellationToken)"/>
    public static async Task<bool> MoveToDoozerAsync(
        this IHostBuilder builder, string[] args, Action<MoveOptions>? configure = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(args);
        if (args is not [CopyCommand.Name, ..])
        {
            builder.ConfigureServices(
                (host, services) => ProviderSwitch.ApplyIfSet(Prepare(services, host.Configuration, configure)));
            return false;
        }

        // A web application's builder runs the callback at once. Others run it when they build the host, which is never started.
        Application? application = null;
        builder.ConfigureServices((host, services) => application = Prepare(services, host.Configuration, configure));
        using var unstarted = application is null ? builder.Build() : null;
        Environment.ExitCode = await CopyCommand.RunAsync(application!, args, cancellationToken);
        return true;
    }

    // This package brings Doozer's grain classes into the program, where they would collide with a class such as StoreGrain.
    private static Application Prepare(IServiceCollection services, IConfiguration configuration, Action<MoveOptions>? configure)
    {
        var application = new Application(services, configuration, configure);
        if (application.MayPrefixGrains)
        {
            application.UseDoozerGrainPrefix();
        }

        return application;
    }
}
